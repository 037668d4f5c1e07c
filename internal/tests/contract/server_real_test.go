package contract

import (
	"context"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"example.com/redislock/internal/harness/locks"
	"example.com/redislock/internal/harness/redistest"
)

func TestFaultOutlastsCommandsInFlight(t *testing.T) {
	faults := map[string]func(server, link) (end func()){
		"partition": func(_ server, l link) func() {
			l.Partition()
			return l.Heal
		},
		"crash": func(s server, _ link) func() {
			s.Crash()
			return s.Restart
		},
		"error reply": func(s server, _ link) func() {
			s.FailCommands(replyPermanent)
			return s.Recover
		},
	}
	for name, startFault := range faults {
		t.Run(name, func(t *testing.T) {
			s := resetServer(t, redistest.Start(t))
			a := newFixture(locks.Production04, s).newClient("A")
			inFlight := make(chan struct{})
			a.beforeCommand(func(context.Context) {
				close(inFlight)
				time.Sleep(200 * time.Millisecond) // as on a busy machine
			})

			endFault := startFault(s, a)
			wait := async(func() error { return a.Redis().Set(ctx, redisKey, "late", ttl).Err() })
			<-inFlight
			endFault()

			assert.Error(t, wait())
			assert.Empty(t, s.Value(redisKey), "Redis executed the command")
		})
	}
}
