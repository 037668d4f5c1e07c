package quorum

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/lockcore"
)

var expired, stolen = lockcore.ErrExpired, lockcore.ErrStolen

func TestTallyOutcome(t *testing.T) {
	tests := []struct {
		tally tally
		want  outcome
	}{
		{tally{nil}, quorumReached},
		{tally{nil, nil, errPending}, quorumReached},
		{tally{nil, io.EOF, errPending}, undecided},
		{tally{io.EOF, io.EOF, errPending}, quorumImpossible},
		{tally{nil, nil, errPending, errPending}, undecided},
		{tally{nil, nil, io.EOF, io.EOF}, quorumImpossible},
	}
	for _, tt := range tests {
		assert.Equal(t, tt.want, tt.tally.outcome(tt.tally.succeeded()), "%v", tt.tally)
	}
}

func TestTallyAcquireResult(t *testing.T) {
	short := lockcore.HeldError{Remaining: time.Second}
	long := lockcore.HeldError{Remaining: time.Minute}
	tests := []struct {
		tally     tally
		busy      bool
		remaining time.Duration
	}{
		{tally{nil, long, short}, true, time.Second},
		{tally{short, long, errPending}, true, time.Minute},
		{tally{short, io.EOF, long}, true, time.Minute},
		{tally{short, io.EOF, errPending}, false, 0},
		{tally{short, io.EOF, io.EOF}, false, 0},
	}
	for _, tt := range tests {
		err := tt.tally.acquireResult()
		require.Error(t, err)
		assert.Equal(t, tt.busy, errors.Is(err, lockcore.ErrNotAcquired), err)
		assert.Equal(t, tt.remaining, lockcore.RemainingTTL(err), err)
	}
}

func TestTallyRenewOrReleaseResult(t *testing.T) {
	assert.NoError(t, tally{nil, nil, stolen}.renewOrReleaseResult())
	assert.Equal(t, expired, tally{nil, expired, stolen}.renewOrReleaseResult())
	assert.Equal(t, stolen, tally{nil, errNotGranted, stolen}.renewOrReleaseResult())

	err := tally{nil, expired, io.EOF}.renewOrReleaseResult()
	assert.ErrorIs(t, err, io.EOF)
	assert.NotErrorIs(t, err, lockcore.ErrNotHeld, "a quorum may still have the key")
}

func TestTallyUnconfirmedRelease(t *testing.T) {
	unconfirmed := lockcore.ErrReleaseUnconfirmed
	assert.False(t, tally{nil, unconfirmed, errPending}.decided(), "it can still succeed")
	assert.False(t, tally{io.EOF, unconfirmed, errPending}.decided(), "it can still be final")

	assert.NoError(t, tally{nil, unconfirmed, nil}.renewOrReleaseResult())
	assert.Equal(t, unconfirmed, tally{nil, unconfirmed, io.EOF}.renewOrReleaseResult())
	assert.Equal(t, expired, tally{expired, unconfirmed, expired}.renewOrReleaseResult())

	err := tally{io.EOF, unconfirmed, io.EOF}.renewOrReleaseResult()
	assert.ErrorIs(t, err, io.EOF)
	assert.NotErrorIs(t, err, unconfirmed, "a quorum may still have the key")
}

// The lock is valid for as long as a quorum is: with three nodes, until the second deadline.
func TestQuorumValidity(t *testing.T) {
	now := time.Now()
	opts := lockcore.DefaultOptions()
	short, long := opts.NewValidity(now, time.Second), opts.NewValidity(now, time.Minute)
	lost := lockcore.Validity{Start: now, LossErr: stolen}

	assert.Equal(t, long, quorumValidity([]lockcore.Validity{long, short, long}))
	assert.Equal(t, short, quorumValidity([]lockcore.Validity{{}, long, short}))
	assert.Equal(t, lost, quorumValidity([]lockcore.Validity{lost, {}, long}))

	gone := lockcore.Validity{Start: now.Add(-time.Second), LossErr: expired}
	valid := quorumValidity([]lockcore.Validity{long, long, lost, gone, gone})
	assert.Equal(t, expired, valid.LossErr, "the reason that most nodes give")
}
