-- One step of the upkeep of main memory: see MemoryUpkeep and memory-index.lua. KEYS[1] is not used. ARGV is the epoch, for how many milliseconds a dead key is
-- remembered, the horizon, the pattern of main memory's keys, the cache whose oldest entries are wanted, '1' for loaded ones only, how many, '1' if dead keys
-- stay, and the spared keys.
-- The reply has used and most bytes of Redis; bytes, lowest and highest version of the tombstones; nine values for each cache; three for each oldest entry;
-- lowest and highest version of the waiting keys.
local MOST_AT_ONCE = 500
local NEARLY_FULL = 7 / 8
local SAMPLE_STEP = 64

local all = redis.call('HMGET', KEYS[2], 'fence', 'floor', 'order', 'scan', 'horizon', 'horizonEpoch', 'markVersion', 'scanServer')
if not all[1] then
  -- Nothing was ever read here, or Redis has lost everything. The first read must find that out.
  return { '0', '0', '0', '0', '0', {}, {}, '0', '0' }
end

-- The upkeep makes room, so it must pass in a full Redis. That lets a script go on once it has written.
redis.call('HDEL', KEYS[2], '')
local time = redis.call('TIME')
local nowMillis = time[1] * 1000 + math.floor(time[2] / 1000)

-- Enters a stored value that the index lacks. A value without an end must have none in Redis either.
local function enterStored(key)
  local stored = redis.call('HMGET', PREFIX .. key, 'version', 'value')
  if stored[2] then
    -- PTTL would be exact, but the access lists of earlier releases don't allow it.
    local isDeleted, _, expiry = headOf(stored[2])
    enter(key, stored[1], stored[2], expiry > 0 and expiry + tonumber(ARGV[2]))
    if not isDeleted and expiry == 0 then
      redis.call('PERSIST', PREFIX .. key)
    end
  end
end

-- Indexes a key anew, because the index has missed its last write. Release 0.3.0 could leave such keys while their slot moved.
local function reenter(key, tag)
  redis.call('HDEL', PREFIX .. key, 'index')
  leave(key, tag)
  enterStored(key)
end

-- Enters the values from before the index, some in each step. The cursor has two fields, because release 0.3.0 reads the first.
local function scan()
  local cursor, names = scanStep((all[4] or '0') .. ' ' .. (all[8] or ''), ARGV[4], MOST_AT_ONCE / 2)
  for _, name in ipairs(names) do
    if redis.call('HEXISTS', name, 'index') == 0 then
      enterStored(string.sub(name, #PREFIX + 1))
    end
  end
  if cursor == '0' then
    redis.call('HDEL', KEYS[2], 'scan', 'scanServer')
  else
    local place, server = string.match(cursor, '^(%d+) (.*)$')
    redis.call('HSET', KEYS[2], 'scan', place, 'scanServer', server)
  end
end

-- Returns the tag and the key of a member of ENDS.
local function partsOf(ended)
  return string.match(ended, '^(.%d+:%d+:)(.*)$')
end

-- Takes the entries out of the index that Redis has forgotten, or is about to forget. A key may have been written anew since.
-- Returns whether none is left.
local function forgetEnded()
  local due = redis.call('ZRANGEBYSCORE', ENDS, '-inf', text(nowMillis), 'LIMIT', 0, MOST_AT_ONCE)
  for _, ended in ipairs(due) do
    local tag, key = partsOf(ended)
    local present = redis.call('HGET', PREFIX .. key, 'index')
    if present == tag then
      redis.call('HDEL', PREFIX .. key, 'index')
      leave(key, tag)
    elseif present and string.sub(present, 1, 1) == string.sub(tag, 1, 1) then
      uncount(key, tag, (cacheOf(key)))
    else
      leave(key, tag)
    end
  end
  return #due < MOST_AT_ONCE
end

-- Counts the entries that have expired since the last step. Redis keeps them for as long as a dead key.
local function countExpired()
  local known = redis.call('HMGET', EXPIRED, 'through', 'total')
  local from = known[1] and '(' .. known[1] or '-inf'
  -- The count begins anew if it is wrong: release 0.3.0 doesn't keep it, and an entry may be expired when it is entered.
  if known[1] and (known[2] == '0' or tonumber(known[2]) ~= redis.call('ZCOUNT', ENDS, '-inf', known[1])) then
    redis.call('DEL', EXPIRED)
    from = '-inf'
  end
  -- A step takes all entries of its last millisecond.
  local through = text(nowMillis + tonumber(ARGV[2]))
  through = redis.call('ZRANGEBYSCORE', ENDS, from, through, 'WITHSCORES', 'LIMIT', MOST_AT_ONCE, 1)[2] or through
  local expired = redis.call('ZRANGEBYSCORE', ENDS, from, through)
  for _, ended in ipairs(expired) do
    local tag, key = partsOf(ended)
    count(EXPIRED, tag, cacheOf(key), 1)
  end
  if #expired > 0 then
    redis.call('HSET', EXPIRED, 'through', through)
    redis.call('HINCRBY', EXPIRED, 'total', #expired)
  end
end

-- Release 0.4.0 writes a waiting key without an expiry, and notes its time in the field 'ends'. Gives such a key its expiry, unless it was written anew since.
local function setNotedExpiry(key, version)
  local stored = redis.call('HMGET', PREFIX .. key, 'version', 'ends')
  if stored[2] then
    redis.call('HDEL', PREFIX .. key, 'ends')
    if tonumber(stored[1]) == tonumber(version) then
      redis.call('PEXPIRE', PREFIX .. key, text(math.max(1, tonumber(stored[2]) - nowMillis)))
    end
  end
end

-- Does that for one page of the waiting keys, because a full Redis may never get a horizon. The clock's microseconds draw the page.
local function setSomeNotedExpiries()
  local size = MOST_AT_ONCE / 2
  local first = time[2] % math.max(1, math.ceil(redis.call('ZCARD', WAITING) / size)) * size
  local waiting = redis.call('ZRANGE', WAITING, text(first), text(first + size - 1), 'WITHSCORES')
  -- Most stores have no such key, so a sample decides whether the page is read.
  local hasAny = false
  for i = 1 + 2 * (nowMillis % math.max(1, math.min(SAMPLE_STEP, #waiting / 2))), #waiting, 2 * SAMPLE_STEP do
    hasAny = hasAny or redis.call('HGET', PREFIX .. waiting[i], 'ends')
  end
  for i = 1, hasAny and #waiting or 0, 2 do
    setNotedExpiry(waiting[i], waiting[i + 1])
  end
end

-- Forgets the waiting versions up to the horizon.
local function endWaiting(horizon)
  local waiting = redis.call('ZRANGEBYSCORE', WAITING, '-inf', text(horizon), 'WITHSCORES', 'LIMIT', 0, MOST_AT_ONCE)
  for i = 1, #waiting, 2 do
    redis.call('ZREM', WAITING, waiting[i])
    setNotedExpiry(waiting[i], waiting[i + 1])
  end
end

local function forgetDead(horizon)
  redis.call('HSET', KEYS[2], 'floor', text(math.max(horizon, tonumber(all[2] or '0'))))
  local markVersion = 0
  local dead = redis.call('ZRANGEBYSCORE', DEAD, '-inf', text(horizon), 'WITHSCORES', 'LIMIT', 0, MOST_AT_ONCE)
  for i = 1, #dead, 2 do
    local key = dead[i]
    local stored = redis.call('HMGET', PREFIX .. key, 'version', 'index')
    leave(key, false)
    if tonumber(stored[1] or '0') == tonumber(dead[i + 1]) then
      markVersion = stored[2] == 'm' and math.max(markVersion, tonumber(stored[1])) or markVersion
      redis.call('UNLINK', PREFIX .. key)
    else
      reenter(key, stored[2])
    end
  end
  if markVersion > 0 then
    redis.call('HSET', KEYS[2], 'markVersion', text(math.max(markVersion, tonumber(all[7] or '0'))), 'markMillis', text(nowMillis))
  end
end

local function spare(key)
  local tag = redis.call('HGET', PREFIX .. key, 'index')
  if tag and tag ~= 'm' then
    redis.call('ZADD', orderOf(string.sub(tag, 1, 1), (cacheOf(key))), 'XX', redis.call('HINCRBY', KEYS[2], 'order', 1), key)
  end
end

-- A cache without entries and without a descriptor leaves the index.
local function caches()
  local found = {}
  for _, field in ipairs(redis.call('HKEYS', SIZES)) do
    if string.sub(field, 1, 1) == 'e' then
      local cache = string.sub(field, 2)
      local sizes = redis.call('HMGET', SIZES, field, 'b' .. cache, 'l' .. cache, 'v' .. cache)
      local descriptor = cache ~= '' and redis.call('HGET', PREFIX .. '\0' .. string.char(#cache) .. cache .. string.rep('\0', 8), 'value')
      descriptor = descriptor and not headOf(descriptor) and descriptor
      if sizes[1] == '0' and not descriptor then
        redis.call('HDEL', SIZES, field, 'b' .. cache, 'l' .. cache, 'v' .. cache)
        redis.call('HDEL', EXPIRED, field, 'b' .. cache, 'l' .. cache)
      else
        local expired = redis.call('HMGET', EXPIRED, field, 'b' .. cache, 'l' .. cache)
        found[#found + 1] = {
          cache, sizes[1], sizes[2] or '0', sizes[3] or '0', sizes[4] or '0', descriptor or '', expired[1] or '0', expired[2] or '0', expired[3] or '0'
        }
      end
    end
  end
  return found
end

-- Names the oldest entries of a cache. A key that isn't what its order says is left out, and the index is corrected.
local function oldest(cache, onlyLoaded, limit)
  local loaded = redis.call('ZRANGE', orderOf('l', cache), 0, limit - 1, 'WITHSCORES')
  local put = onlyLoaded and {} or redis.call('ZRANGE', orderOf('p', cache), 0, limit - 1, 'WITHSCORES')
  local found, l, p = {}, 1, 1
  while #found < limit and (loaded[l] or put[p]) do
    local key, kind
    if loaded[l] and (not put[p] or tonumber(loaded[l + 1]) < tonumber(put[p + 1])) then
      key, kind, l = loaded[l], 'l', l + 2
    else
      key, kind, p = put[p], 'p', p + 2
    end
    local stored = redis.call('HMGET', PREFIX .. key, 'version', 'index')
    if not stored[2] or string.sub(stored[2], 1, 1) ~= kind then
      redis.call('ZREM', orderOf(kind, cache), key)
    elseif string.match(stored[2], ':(%d+):') ~= stored[1] then
      reenter(key, stored[2])
    else
      found[#found + 1] = { key, stored[1], text(sizeOf(stored[2]) + (onlyLoaded and REDIS_BYTES or 0)) }
    end
  end
  return found
end

if not all[3] then
  redis.call('HSET', KEYS[2], 'order', 0)
end
if all[4] or not all[3] then
  scan()
end
local isCurrent = forgetEnded()
countExpired()
if ARGV[3] ~= '0' and tonumber(ARGV[1]) >= tonumber(all[1]) then
  local horizon = math.max(tonumber(ARGV[3]), all[6] == ARGV[1] and tonumber(all[5]) or 0)
  redis.call('HSET', KEYS[2], 'fence', ARGV[1], 'horizon', text(horizon), 'horizonEpoch', ARGV[1])
  if ARGV[8] == '0' then
    forgetDead(horizon)
  end
  endWaiting(horizon)
end
for i = 9, #ARGV do
  spare(ARGV[i])
end

-- While the sizes include forgotten keys, no entry is named: it would be evicted to make room that is there.
local candidates = isCurrent and ARGV[7] ~= '0' and oldest(ARGV[5], ARGV[6] == '1', tonumber(ARGV[7])) or {}

local info = redis.pcall('INFO', 'memory')
local function figure(name)
  return type(info) == 'string' and string.match(info, '\n' .. name .. ':(%d+)') or '0'
end

local function versionAt(versions, rank)
  return text(tonumber(redis.call('ZRANGE', versions, rank, rank, 'WITHSCORES')[2] or '0'))
end

-- Redis doesn't count the buffers for its replicas and its file against its limit.
local used = tonumber(figure('used_memory')) - tonumber(figure('mem_not_counted_for_evict'))
local most = figure('maxmemory')
if most ~= '0' and used >= tonumber(most) * NEARLY_FULL then
  setSomeNotedExpiries()
end
return {
  text(math.max(0, used)), most,
  redis.call('HGET', SIZES, 'dead') or '0',
  versionAt(DEAD, 0), versionAt(DEAD, -1),
  caches(),
  candidates,
  versionAt(WAITING, 0), versionAt(WAITING, -1)
}
