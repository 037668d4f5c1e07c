package failover

// Redis executes a script atomically. The first line of each script names it, and monitoring
// hooks rely on that name.

// acquireScript creates the key and increments the node's fencing counter, at least to the floor.
// A retry finds its own token and does not increment again. The counter has no TTL, because it must
// never restart, and is returned as a string, because Lua's numbers are exact only up to 2^53.
const acquireScript = `-- acquire: {the counter}, or the holder's remaining TTL in milliseconds
local key, counter, token, ttl, floor = KEYS[1], KEYS[2], ARGV[1], ARGV[2], ARGV[3]
local holder = redis.call('GET', key)
if holder and holder ~= token then
  return redis.call('PTTL', key)
end
if not holder then
  if redis.call('INCR', counter) < tonumber(floor) then
    redis.call('SET', counter, floor)
  end
  redis.call('SET', key, token, 'PX', ttl)
end
return {redis.call('GET', counter)}`

// luaLess compares two non-negative decimal integers exactly, which tonumber does not above 2^53.
const luaLess = `
local function less(a, b)
  return #a < #b or (#a == #b and a < b)
end`

// settleScript raises the node's counter to the proposed fencing token, if the node still holds
// this acquisition's key and has not counted past the proposal.
const settleScript = `-- settle: 1 accepted, 0 not held, -1 the counter is larger` + luaLess + `
local key, counter, token, fence = KEYS[1], KEYS[2], ARGV[1], ARGV[2]
if redis.call('GET', key) ~= token then
  return 0
end
if less(fence, redis.call('GET', counter) or '0') then
  return -1
end
redis.call('SET', counter, fence)
return 1`
