// A correct solution that contacts the nodes one by one, with a shorter timeout and a wider margin.
// It does not count the nodes that failed, which the exercise allows.

package alternative

import (
	"context"
	"errors"
	"time"

	"github.com/redis/go-redis/v9"
)

func broadcast(ctx context.Context, nodes []redis.UniversalClient, script string,
	keys []string, args ...any) (votes []int64, failed int, err error) {
	replies := 0
	for _, node := range nodes {
		ctx, cancel := context.WithCancel(ctx)
		done := make(chan *redis.Cmd, 1)
		go func() { done <- redis.NewScript(script).Run(ctx, node, keys, args...) }()
		select {
		case <-time.After(100 * time.Millisecond):
		case reply := <-done:
			if reply.Err() == nil {
				replies++
			}
			if vote, _ := reply.Int64(); vote > 0 {
				votes = append(votes, vote)
			}
		}
		cancel()
	}
	if replies < quorum(nodes) {
		return votes, 0, errors.New("outage")
	}
	return votes, 0, nil
}

func quorum(nodes []redis.UniversalClient) int { return (len(nodes) + 2) / 2 }

func Acquire(ctx context.Context, nodes []redis.UniversalClient, key, token string,
	ttl time.Duration) (time.Time, bool, error) {
	deadline := time.Now().Add(ttl * 95 / 100)
	votes, _, err := broadcast(ctx, nodes, acquireScript, []string{key}, token, ttl.Milliseconds())
	if time.Now().After(deadline) {
		err = errLateReply
	} else if len(votes) >= quorum(nodes) {
		return deadline, true, nil
	}
	Release(context.Background(), nodes, key, token)
	return deadline, false, err
}

func Release(ctx context.Context, nodes []redis.UniversalClient, key, token string) (bool, error) {
	votes, _, err := broadcast(ctx, nodes, releaseScript, []string{key}, token)
	return len(votes) >= quorum(nodes), err
}
