package contract

import (
	"time"

	"github.com/stretchr/testify/require"
)

// isVirtual reports whether the case runs in the simulator, which the other methods in this file
// require.
func (t *fixture) isVirtual() bool { return t.world != nil }

// now returns the time since the case started.
func (t *fixture) now() time.Duration { return t.world.Now() }

// advanceTo runs the simulation until the given time since the case started.
func (t *fixture) advanceTo(at time.Duration) {
	require.LessOrEqual(t, t.now(), at, "an earlier call took too long")
	t.world.AdvanceTo(at)
}

// advance runs the simulation for d.
func (t *fixture) advance(d time.Duration) { t.advanceTo(t.now() + d) }

// outageBetween runs the simulation until end. From start on, Redis replies LOADING.
func (t *fixture) outageBetween(start, end time.Duration) {
	t.advanceTo(start)
	t.server.FailCommands(replyLoading)
	t.advanceTo(end)
	t.server.Recover()
}

// renewalTimes returns when Redis executed each successful renewal or Extend.
func (t *fixture) renewalTimes() []time.Duration {
	const successReply = "1"
	return t.world.History().Times("extend", successReply)
}
