package lockcore

// Redis executes a script atomically. The first line of each script names it, and monitoring
// hooks rely on that name.

// ReleaseScript is an atomic compare-and-delete: no other client can acquire the key between the
// GET and the DEL.
//
// It calls DEL even on a missing key, so that a demoted primary replies READONLY instead of
// reporting a loss from stale data.
const ReleaseScript = `-- release: 1 released, 0 no such key, -1 held by another client
local key, token = KEYS[1], ARGV[1]
local holder = redis.call('GET', key)
if holder and holder ~= token then
  return -1
end
return redis.call('DEL', key)`

// acquireScript is an idempotent SET NX PX. After a lost reply, the retry finds the key that the
// first send created; no other client knows the token, so finding it means success.
const acquireScript = `-- acquire: 'OK', or the holder's remaining TTL in milliseconds
local key, token, ttl = KEYS[1], ARGV[1], ARGV[2]
if redis.call('SET', key, token, 'NX', 'PX', ttl) then
  return 'OK'
end
if redis.call('GET', key) == token then
  return 'OK'
end
return redis.call('PTTL', key)`

// extendScript is an atomic compare-and-expire. A bare PEXPIRE could extend another client's lock,
// and a SET could recreate an expired one. With a TTL below 1, PEXPIRE would delete the key and
// still reply 1.
//
// It shortens the TTL only on request, so that an ordinary renewal that arrives late cannot cut an
// extended lease short. It rewrites a TTL that it keeps, so that a demoted primary replies READONLY.
// That takes a string, because Redis 7.2.4 turns the number 100000000 into 1e+8 and then rejects it.
const extendScript = `-- extend: 1 extended, 2 kept a longer TTL, 0 no such key, -1 not ours
local key, token, ttl, mayShorten = KEYS[1], ARGV[1], ARGV[2], ARGV[3]
local holder = redis.call('GET', key)
if holder and holder ~= token then
  return -1
end
if tonumber(ttl) < 1 then
  return redis.error_reply('ERR a lease must be at least a millisecond')
end
local remaining = redis.call('PTTL', key)
if not mayShorten and remaining > tonumber(ttl) then
  redis.call('PEXPIRE', key, string.format('%.0f', remaining))
  return 2
end
return redis.call('PEXPIRE', key, ttl)`
