-- One operation on one key of main memory. KEYS[1] is a hash of its version and value, KEYS[2] one for all keys. ARGV is the caller's epoch, for how many
-- milliseconds a dead key is remembered, for a fence the version that absent keys have at least, and for a write: version, life in milliseconds ('0' for no end), 'deleted',
-- 'stored' or, for the descriptor of a cache, 'descriptor', the value, and for a tombstone the letters d (dead), m (marked), e (evicted) that apply to it.
-- Any write may have the letters u (urgent) and w (its version waits for a horizon).
-- A third value of the reply says that this is the first read: Redis is new, or has lost everything.

-- Of all keys: 'fence' is the newest epoch that has read; 'newest' the highest version that was stored since the time 'since' of a key that will go,
-- and 'floor' that from before. Redis forgets a key without telling, no sooner than keepMillis after its last write: by then its version is part of the floor.
local all = redis.call('HMGET', KEYS[2], 'fence', 'floor', 'newest', 'since', 'order', 'horizon', 'horizonEpoch', 'markVersion', 'markMillis')
local fence, floor, newest = all[1] or '0', all[2] or '0', all[3] or '0'

if tonumber(ARGV[1]) < tonumber(fence) then
  return { 'f', fence }
end

local function higher(a, b)
  return tonumber(a) > tonumber(b) and a or b
end

-- Returns the version that outlives the key until a horizon reaches it; '0' for none.
local function waitingVersion()
  return text(tonumber(redis.call('ZSCORE', WAITING, string.sub(KEYS[1], #PREFIX + 1)) or '0'))
end

local time = redis.call('TIME')
local nowMillis = time[1] * 1000 + math.floor(time[2] / 1000)
local keepMillis = tonumber(ARGV[2])
local isOver = nowMillis >= tonumber(all[4] or '0') + keepMillis
if isOver then
  floor = higher(floor, newest)
end

if #ARGV == 2 then
  if ARGV[1] ~= fence then
    -- Redis refuses what may grow memory once it is full, unless the script has written before. A read must pass: without it nothing could be
    -- written back either.
    redis.call('HDEL', KEYS[2], '')
    redis.call('HSET', KEYS[2], 'fence', ARGV[1])
  end
  local value = redis.call('HGET', KEYS[1], 'value')
  if value then
    return { 'g', value }
  end
  -- After a horizon has removed a client's mark, absent keys say so for as long as Redis would have kept it: see MemoryValue.absent.
  local marks = all[9] and nowMillis - tonumber(all[9]) < keepMillis and all[8] or ''
  -- The floor lacks a key that was evicted or deleted before its time, and the next write must be above the waiting version.
  return { 'a' .. marks, higher(waitingVersion(), floor), not all[1] and 'empty' or nil }
end

if #ARGV == 3 then
  floor = higher(floor, ARGV[3])
  redis.call('HDEL', KEYS[2], '')
  redis.call('HSET', KEYS[2], 'fence', ARGV[1], 'floor', floor)
  return { 's', floor, not all[1] and 'empty' or nil }
end

local stored = redis.call('HMGET', KEYS[1], 'version', 'index', 'ends')
local version = stored[1] or '0'
if not stored[1] and all[6] and tonumber(ARGV[1]) <= tonumber(all[7]) and tonumber(ARGV[3]) <= tonumber(all[6]) then
  return { 'k', floor } -- a late repetition, whose tombstone has gone with the horizon
end
if tonumber(ARGV[3]) <= tonumber(version) then
  return { 'k', version } -- kept: 's' says that this call has written, which RedisMemoryStore relies on
end
-- The waiting version itself may come again: a move of main memory copies it into a Redis whose keys an operator has deleted.
local waiting = stored[1] and '0' or waitingVersion()
if tonumber(ARGV[3]) < tonumber(waiting) then
  return { 'k', waiting }
end

if version ~= '0' and ARGV[5] ~= 'stored' or string.find(ARGV[7], 'u') then
  -- Removing a key and emptying a cache must pass in a full Redis, as a read does: they make room. So must a write with the letter u, for which a view waits.
  redis.call('HDEL', KEYS[2], '')
end
redis.call('HSET', KEYS[1], 'version', ARGV[3], 'value', ARGV[6])
if stored[3] then
  redis.call('HDEL', KEYS[1], 'ends') -- or the upkeep would give this value the end of the one before
end
if ARGV[5] ~= 'deleted' and ARGV[4] == '0' then
  redis.call('PERSIST', KEYS[1])
else
  -- The expiry must not wait for a horizon: that needs all older values stored, and a full Redis takes none.
  redis.call('PEXPIRE', KEYS[1], text(tonumber(ARGV[4]) + keepMillis))
  if string.find(ARGV[7], 'w') then
    redis.call('ZADD', WAITING, ARGV[3], string.sub(KEYS[1], #PREFIX + 1))
  end
  if isOver then
    redis.call('HSET', KEYS[2], 'floor', floor, 'newest', ARGV[3], 'since', text(nowMillis))
  elseif higher(ARGV[3], newest) ~= newest then
    redis.call('HSET', KEYS[2], 'newest', ARGV[3])
  end
end

-- The index comes last. Redis undoes nothing if a command fails, and the key must then be whole.
if all[5] then
  local key = string.sub(KEYS[1], #PREFIX + 1)
  if leave(key, stored[2]) and string.find(ARGV[7], 'e') then
    redis.call('HINCRBY', SIZES, 'v' .. cacheOf(key), 1)
  end
  if ARGV[5] ~= 'deleted' then
    enter(key, ARGV[3], ARGV[6], ARGV[4] ~= '0' and nowMillis + tonumber(ARGV[4]) + keepMillis)
  elseif string.find(ARGV[7], 'm') then
    redis.call('HSET', KEYS[1], 'index', 'm')
  elseif stored[2] then
    redis.call('HDEL', KEYS[1], 'index')
  end
  if string.find(ARGV[7], 'd') then
    redis.call('ZADD', DEAD, ARGV[3], key)
    redis.call('HINCRBY', SIZES, 'dead', #key + REDIS_BYTES)
  end
end
return { 's', ARGV[3] }
