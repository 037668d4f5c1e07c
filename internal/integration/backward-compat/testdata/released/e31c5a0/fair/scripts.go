package fair

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"
)

// What a script answers about our key.
const (
	done       = int64(1)
	keyGone    = int64(0)
	keyNotOurs = int64(-1) // it belongs to another acquisition
)

// The queue is a sorted set of places, numbered as they came. A hash says until when each of them lasts, by the clock of Redis, and
// who gets the lock when its turn comes: the token of the waiter's last request, and its ttl.

// Who doesn't wait has no place, and takes the lock as in chapter 4, unless somebody waits.
const tryScript = `-- acquire: 'OK', or how many milliseconds the other owner has left, or -1 if others are before us
local queue = KEYS[2] and redis.call('EXISTS', KEYS[2]) == 1
if not queue and redis.call('SET', KEYS[1], ARGV[1], 'NX', 'PX', ARGV[2]) then return 'OK' end
if redis.call('GET', KEYS[1]) == ARGV[1] then return 'OK' end
return queue and -1 or redis.call('PTTL', KEYS[1])`

// A free lock is for the first in the queue. Who finds its own token was here before: the answer got lost, or the message that the
// lock is ours.
const acquireScript = `-- acquire: 'OK', or how many milliseconds the other owner has left, or -1 if others are before us
local token, ttl, me, lasts, before = unpack(ARGV)
local owner = redis.call('GET', KEYS[1])
if owner == token or owner == before then
	redis.call('SET', KEYS[1], token, 'PX', math.max(ttl, redis.call('PTTL', KEYS[1])))
	return 'OK'
end
local function leave(place)
	redis.call('ZREM', KEYS[2], place)
	redis.call('HDEL', KEYS[3], place)
end
local clock = redis.call('TIME')
local now = clock[1] * 1000 + math.floor(clock[2] / 1000)
local first = redis.call('ZRANGE', KEYS[2], 0, 0)[1]
while first and first ~= me and tonumber(string.match(redis.call('HGET', KEYS[3], first) or '0', '%d+')) <= now do
	leave(first) -- its place has ended
	first = redis.call('ZRANGE', KEYS[2], 0, 0)[1]
end
if not owner and (not first or first == me) then
	redis.call('SET', KEYS[1], token, 'PX', ttl)
	leave(me)
	return 'OK'
end
local last = redis.call('ZRANGE', KEYS[2], -1, -1, 'WITHSCORES')[2] or 0
redis.call('ZADD', KEYS[2], 'NX', last + 1, me)
redis.call('HSET', KEYS[3], me, now + lasts .. ' ' .. token .. ' ' .. ttl)
for i = 2, 3 do -- an abandoned queue goes with its last place
	if redis.call('PTTL', KEYS[i]) < tonumber(lasts) then redis.call('PEXPIRE', KEYS[i], lasts) end
end
if first and first ~= me then return -1 end
return redis.call('PTTL', KEYS[1])`

// Whoever leaves gives the lock to the first in the queue: a holder, and a waiter that gives up. The key then lasts as long as the
// place, but no longer than its ttl. A message tells the new owner. PUBLISH says how many have heard it: if nobody has, that process
// is dead, and the next gets the lock. A cluster counts only one of its servers. If the new owner waits in the process that leaves, the
// answer is the message, because Redis sends answers first.
const releaseScript = `-- release: 1 done, 0 the key is gone, -1 it belongs to somebody else, or done, with a message for one of us
local token, oneServer, ours, place, before = unpack(ARGV)
if place then
	redis.call('ZREM', KEYS[2], place)
	redis.call('HDEL', KEYS[3], place)
end
local owner = redis.call('GET', KEYS[1])
if owner and owner ~= token and owner ~= before then return -1 end
while KEYS[2] do
	local next = redis.call('ZPOPMIN', KEYS[2])[1]
	if not next then break end
	local ends, heir, ttl = string.match(redis.call('HGET', KEYS[3], next) or '', '(%d+) (.+) (%d+)')
	redis.call('HDEL', KEYS[3], next)
	local clock = redis.call('TIME')
	local left = (ends or 0) - clock[1] * 1000 - math.floor(clock[2] / 1000)
	if left > 0 then
		redis.call('SET', KEYS[1], heir, 'PX', math.min(left, ttl))
		local channel, message = string.match(next, '^(%x+):'), next..' '..heir
		if owner and channel == ours then return message end
		local heard = not channel or redis.pcall('PUBLISH', 'wake:'..channel, message)
		if heard ~= 0 or oneServer ~= '1' then return owner and 1 or 0 end
	end
end
redis.call('DEL', KEYS[1])
return owner and 1 or 0`

// Redis reads a script anew for each request. So a holder in whose process nobody waits sends a short one first.
const leaveScript = `-- release: 1 done, 0 the key is gone, -1 it belongs to somebody else, or 'others wait'
local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[1] then return -1 end
if redis.call('EXISTS', KEYS[2]) == 1 then return 'others wait' end
return redis.call('DEL', KEYS[1])`

const othersWait = "others wait"

// Compare and PEXPIRE in one step, for the reason that made the release a script. PEXPIRE alone would prolong
// another's lease, a SET would revive a key that is gone, and a TTL of 0 or less would delete it and answer 1.
const extendScript = `-- extend: 1 done, 0 the key is gone, -1 it belongs to somebody else
local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[1] then return -1 end
if tonumber(ARGV[2]) < 1 then return redis.error_reply('ERR a lease must be at least a millisecond') end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])`

// withQueue adds the keys of the queue to a request.
func withQueue(r *request, key string) *request {
	r.words[2] = 3 // keys
	r.words = slices.Insert(r.words, 4, any(beside("queue:", key)), any(beside("places:", key)))
	return r
}

// newRelease frees the lock of a token. A waiter that gives up leaves its place, too, and the lock if its request before the last has got
// it.
func newRelease(rdb redis.UniversalClient, key, token string, place ...any) *request {
	counts := 0
	if oneServer(rdb) {
		counts = 1
	}
	ours := ""
	if e := listening(rdb); e != nil {
		ours = e.channel
	}
	return withQueue(newRequest(rdb, releaseScript, key, token, append([]any{counts, ours}, place...)...), key)
}

// passOn brings the message in the answer to a release, if there is one, to the new owner. What is left is the answer.
func passOn(rdb redis.UniversalClient, answer any) any {
	if message, given := answer.(string); given {
		if e := listening(rdb); e != nil && strings.HasPrefix(message, e.channel) {
			e.tell(message)
			return done
		}
	}
	return answer
}

// oneServer reports whether there is no cluster, and no ring: then PUBLISH counts all who listen, and no slot moves.
func oneServer(rdb redis.UniversalClient) bool {
	_, yes := rdb.(*redis.Client)
	return yes
}

// askRelease sends the release. One that is sent again is the same request: it remembers whether an earlier copy may have worked.
func (l *lease) askRelease(ctx context.Context) (any, error) {
	if l.release == nil && listening(l.rdb) == nil { // nobody here waits, and perhaps nobody at all
		l.release = withQueue(newRequest(l.rdb, leaveScript, l.key, l.token), l.key)
	} else if l.release == nil {
		l.release = newRelease(l.rdb, l.key, l.token)
	}
	answer, err := l.sendRelease(ctx)
	if answer == othersWait {
		l.release.words = newRelease(l.rdb, l.key, l.token).words
		answer, err = l.sendRelease(ctx)
	}
	return passOn(l.rdb, answer), err
}

// sendRelease asks once more without the queue if a cluster refuses it: the lock has to come free.
func (l *lease) sendRelease(ctx context.Context) (any, error) {
	if oneServer(l.rdb) {
		return l.release.ask(ctx, l.pauses())
	}
	first, cancel := context.WithTimeout(ctx, unlockTime/2)
	defer cancel()
	answer, err := l.release.ask(first, l.pauses())
	if slotMoves(err) {
		l.release.words = newRequest(l.rdb, releaseScript, l.key, l.token).words
	}
	if errors.As(err, new(temporary)) && ended(ctx) == nil {
		answer, err = l.release.ask(ctx, l.pauses())
	}
	return answer, err
}

// slotMoves reports whether a cluster is moving the lock's slot to another server. Until it has, it refuses requests with several keys.
func slotMoves(err error) bool {
	var trouble temporary
	return errors.As(err, &trouble) && redis.HasErrorPrefix(trouble.error, "TRYAGAIN")
}
