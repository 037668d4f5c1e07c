package redlock

import (
	"errors"
	"io"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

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
	short, long := heldError{time.Second}, heldError{time.Minute}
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
		assert.Equal(t, tt.busy, errors.Is(err, ErrNotAcquired), err)
		assert.Equal(t, tt.remaining, remainingTTL(err), err)
	}
}

func TestTallyRenewOrReleaseResult(t *testing.T) {
	assert.NoError(t, tally{nil, nil, ErrStolen}.renewOrReleaseResult())
	assert.Equal(t, ErrExpired, tally{nil, ErrExpired, ErrStolen}.renewOrReleaseResult())
	assert.Equal(t, ErrStolen, tally{nil, errNotGranted, ErrStolen}.renewOrReleaseResult())

	err := tally{nil, ErrExpired, io.EOF}.renewOrReleaseResult()
	assert.ErrorIs(t, err, io.EOF)
	assert.NotErrorIs(t, err, ErrNotHeld, "a quorum may still have the key")
}

func TestTallyUnconfirmedRelease(t *testing.T) {
	unconfirmed := ErrReleaseUnconfirmed
	assert.False(t, tally{nil, unconfirmed, errPending}.decided(), "it can still succeed")
	assert.False(t, tally{io.EOF, unconfirmed, errPending}.decided(), "it can still be final")

	assert.NoError(t, tally{nil, unconfirmed, nil}.renewOrReleaseResult())
	assert.Equal(t, unconfirmed, tally{nil, unconfirmed, io.EOF}.renewOrReleaseResult())
	assert.Equal(t, ErrExpired, tally{ErrExpired, unconfirmed, ErrExpired}.renewOrReleaseResult())

	err := tally{io.EOF, unconfirmed, io.EOF}.renewOrReleaseResult()
	assert.ErrorIs(t, err, io.EOF)
	assert.NotErrorIs(t, err, unconfirmed, "a quorum may still have the key")
}

// The lock is valid for as long as a quorum is: with three nodes, until the second deadline.
// Covers Q1 in docs/faults.md.
func TestQuorumValidity(t *testing.T) {
	now := time.Now()
	short, long := newValidity(now, time.Second), newValidity(now, time.Minute)
	stolen := validity{start: now, lossErr: ErrStolen}

	assert.Equal(t, long, quorumValidity([]validity{long, short, long}))
	assert.Equal(t, short, quorumValidity([]validity{{}, long, short}))
	assert.Equal(t, stolen, quorumValidity([]validity{stolen, {}, long}))
}
