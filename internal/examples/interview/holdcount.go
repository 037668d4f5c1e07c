package interview

// acquireCountScript acquires a reentrant lock in the manner of Redisson. The key is a hash whose
// only field maps the owner to its hold count. The script is not idempotent.
const acquireCountScript = `-- acquire: nil if acquired, otherwise the lock's remaining TTL
local key, owner, ttl = KEYS[1], ARGV[1], ARGV[2]
local locked = redis.call('EXISTS', key) == 1
local mine = redis.call('HEXISTS', key, owner) == 1
if locked and not mine then return redis.call('PTTL', key) end
redis.call('HINCRBY', key, owner, 1)
if redis.call('PTTL', key) < tonumber(ttl) then redis.call('PEXPIRE', key, ttl) end
return nil`

// releaseCountScript releases one hold. The last release deletes the key and wakes the waiters.
const releaseCountScript = `-- release: the number of holds left, or -1 if not held
local key, owner, channel = KEYS[1], ARGV[1], ARGV[2]
local holds = redis.call('HGET', key, owner)
if not holds then return -1 end
if tonumber(holds) > 1 then return redis.call('HINCRBY', key, owner, -1) end
redis.call('DEL', key)
redis.call('PUBLISH', channel, 'released')
return 0`
