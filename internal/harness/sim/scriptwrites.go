package sim

import (
	"slices"

	"github.com/alicebob/miniredis/v2/server"
)

// writeCommands has the writes that a lock's script is likely to use.
var writeCommands = []string{
	"SET", "SETNX", "SETEX", "PSETEX", "MSET", "MSETNX", "GETSET", "GETEX", "GETDEL", "APPEND",
	"INCR", "INCRBY", "DECR", "DECRBY",
	"EXPIRE", "PEXPIRE", "EXPIREAT", "PEXPIREAT", "PERSIST", "DEL", "UNLINK",
	"HSET", "HSETNX", "HMSET", "HINCRBY", "HDEL",
	"SADD", "SREM", "ZADD", "ZINCRBY", "ZREM", "ZREMRANGEBYSCORE",
	"LPUSH", "RPUSH", "LPOP", "RPOP", "LREM",
}

// FailScriptWrites makes the node run scripts but reject their writes, until Recover. Redis does
// that after a failed snapshot, and to most writes when it is full. Unlike with FailCommands, a
// script can ignore the error. Commands outside a script still succeed.
func (n *Node) FailScriptWrites(message string) {
	n.inject("rejects scripts' writes: "+message, func() { n.writeError = message })
}

// scriptHook returns the miniredis hook that applies FailScriptWrites to the script in r.
func (n *Node) scriptHook(r *request) server.Hook {
	return func(peer *server.Peer, name string, _ ...string) (handled bool) {
		inScript := peer != r.conn.peer // miniredis dispatches each redis.call with a new peer.
		if n.writeError == "" || !inScript || !slices.Contains(writeCommands, name) {
			return false
		}
		peer.WriteError(n.writeError)
		return true
	}
}
