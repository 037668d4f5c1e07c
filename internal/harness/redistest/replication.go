package redistest

import "strconv"

// StartReplica starts a replica of s, with the same args, and waits until it receives writes.
func (s *Server) StartReplica() *Server {
	s.t.Helper()
	replica := s.config.with(s.ReplicaOf()...).Start(s.t)
	s.awaitReplication(replica)
	return replica
}

// ReplicaOf returns the [Start] args of a server that replicates from s.
func (s *Server) ReplicaOf() []string { return replicaOf(s.port) }

func replicaOf(port int) []string {
	return []string{"--replicaof", "127.0.0.1", strconv.Itoa(port)}
}

// awaitReplication waits until a write has reached the replica. A replica reports
// master_link_status:up earlier than that.
func (s *Server) awaitReplication(replica *Server) {
	s.t.Helper()
	s.awaitReply("state=online", "INFO", "replication")
	s.do("SET", "redistest:probe", "1")
	s.do("DEL", "redistest:probe")
	s.awaitCaughtUp(replica)
}

// awaitCaughtUp waits until the replica has every write that s has executed so far.
func (s *Server) awaitCaughtUp(replica *Server) {
	s.t.Helper()
	want, err := strconv.Atoi(Info(s.Client(s.t), "master_repl_offset"))
	if err != nil {
		s.t.Fatalf("redistest: read the replication offset: %v", err)
	}
	c := replica.Client(s.t)
	replica.await("the replica has caught up", func() (bool, error) {
		offset, err := strconv.Atoi(Info(c, "master_repl_offset"))
		return err == nil && offset >= want, nil
	})
}

// FailOverTo performs a planned failover with the FAILOVER command, which loses no writes.
// Afterwards s is a replica, and its clients are still connected to it.
func (s *Server) FailOverTo(replica *Server) {
	s.t.Helper()
	s.awaitReply("state=online", "INFO", "replication")
	s.do("FAILOVER", "TO", "127.0.0.1", replica.port)
	replica.awaitReply("role:master", "INFO", "replication")
}
