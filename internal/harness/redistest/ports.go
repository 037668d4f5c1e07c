package redistest

import (
	"errors"
	"fmt"
	"net"
	"os"
	"strconv"
	"sync"
	"sync/atomic"
)

// Each process cycles through its own block of ports, so the port of a killed server is not reused
// soon. Sentinels would mistake a new server on that port for the old primary and make it a
// replica, which erases its data.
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
	ownBlock       = sync.OnceValues(claimBlock) // held until the process exits
)

// claimBlock reserves a block by listening on its first port. Two processes that shared a block
// would walk it in step, and one of them could lose the race for port after port.
func claimBlock() (net.Listener, error) {
	var lastErr error
	for i := range portBlocks {
		block := (os.Getpid() + i) % portBlocks
		claim, err := net.Listen("tcp", loopback(firstPort+block*portsPerProcess))
		if err == nil {
			return claim, nil
		}
		lastErr = err
	}
	return nil, fmt.Errorf("no free block of ports: %w", lastErr)
}

// freePort returns the next unused port of this process's block.
func freePort() (int, error) {
	claim, err := ownBlock()
	if err != nil {
		return 0, err
	}
	blockStart := claim.Addr().(*net.TCPAddr).Port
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
