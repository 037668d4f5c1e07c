package lockcore

import (
	"fmt"

	"github.com/redis/go-redis/v9"
)

// A Server is one Redis, as one Locker uses it.
type Server struct {
	Client    redis.UniversalClient
	clientErr error // why Client must not be used

	// Failed releases are retried in two queues, because a proxy can be slow to report a dead shard.
	afterOutage     *rollbackQueue
	afterProxyError *rollbackQueue
}

// NewServer sends nothing. Check [Server.Err] before creating a lease.
func NewServer(rdb redis.UniversalClient) *Server {
	return &Server{
		Client:          rdb,
		clientErr:       CheckClient(rdb),
		afterOutage:     newRollbackQueue(),
		afterProxyError: newRollbackQueue(),
	}
}

// Err returns an error if the server or its client is nil, or if the client is unsafe.
func (s *Server) Err() error {
	if s == nil {
		return ErrNoClient
	}
	if s.clientErr != nil {
		return fmt.Errorf("lock: %w", s.clientErr)
	}
	return nil
}
