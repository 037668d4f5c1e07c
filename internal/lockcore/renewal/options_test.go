package renewal

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
)

func TestScheduledTimeoutWithAShortInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		opts := DefaultOptions()
		opts.RenewEvery = time.Second
		valid := opts.NewValidity(time.Now(), time.Minute)
		assert.Equal(t, 2*time.Second, opts.scheduledTimeout(valid))

		opts.OnQuorum = true
		assert.Equal(t, time.Until(valid.Deadline())/3, opts.scheduledTimeout(valid))
	})
}
