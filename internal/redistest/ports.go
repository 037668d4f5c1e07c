package redistest

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync/atomic"
)

// Each process cycles through a block of ports chosen by its pid, so the port of a killed server
// is not reused soon. Sentinels would mistake a new server on that port for the old primary and
// make it a replica, which erases its data.
//
// All blocks are below the ephemeral range (from 32768 on Linux), so an outgoing connection
// cannot occupy the port of a server that is restarting.
const (
	firstPort       = 10000
	portBlocks      = 100
	portsPerProcess = 200
	portAttempts    = 5
)

var (
	errPortInUse   = errors.New("the port is in use")
	portsAllocated atomic.Int64
)

// freePort returns the next unused port of this process's block.
func freePort() (int, error) {
	block := os.Getpid() % portBlocks
	blockStart := firstPort + block*portsPerProcess
	var lastErr error
	for range portsPerProcess {
		n := portsAllocated.Add(1)
		port := blockStart + int(n%portsPerProcess)
		l, err := net.Listen("tcp", loopback(port))
		if err == nil {
			return port, l.Close()
		}
		lastErr = err
	}
	return 0, fmt.Errorf("no free port: %w", lastErr)
}

// onFreePort calls start with a free port, and retries if another process binds that port first.
func onFreePort(start func(port int) error) error {
	for range portAttempts {
		port, err := freePort()
		if err != nil {
			return err
		}
		if err := start(port); !errors.Is(err, errPortInUse) {
			return err
		}
	}
	return errPortInUse
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }
