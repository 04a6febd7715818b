-- One step of the upkeep of main memory: see MemoryUpkeep and memory-index.lua. KEYS[1] is not used. ARGV is the epoch, for how many milliseconds a dead key is
-- remembered, the horizon, the pattern of main memory's keys, the cache whose oldest entries are wanted, '1' for loaded ones only, how many, and the spared keys.
-- The reply has used and most bytes of Redis; bytes, lowest and highest version of the tombstones; six values for each cache; three for each oldest entry.
local MOST_AT_ONCE = 500

local all = redis.call('HMGET', KEYS[2], 'fence', 'floor', 'order', 'scan', 'horizon', 'horizonEpoch', 'markVersion')
if not all[1] then
  -- Nothing was ever read here, or Redis has lost everything. The first read must find that out.
  return { '0', '0', '0', '0', '0', {}, {} }
end

-- The upkeep makes room, so it must pass in a full Redis. That lets a script go on once it has written.
redis.call('HDEL', KEYS[2], '')
local time = redis.call('TIME')
local nowMillis = time[1] * 1000 + math.floor(time[2] / 1000)

-- Enters the values from before the index, some in each step.
local function scan(cursor)
  local page = redis.call('SCAN', cursor, 'MATCH', ARGV[4], 'COUNT', MOST_AT_ONCE / 2)
  for _, name in ipairs(page[2]) do
    if redis.call('HEXISTS', name, 'index') == 0 then
      local stored = redis.call('HMGET', name, 'version', 'value')
      if stored[2] then
        -- PTTL would be exact, but the access lists of earlier releases don't allow it.
        local _, _, expiry = headOf(stored[2])
        enter(string.sub(name, #PREFIX + 1), stored[1], stored[2], expiry > 0 and expiry + tonumber(ARGV[2]))
      end
    end
  end
  if page[1] == '0' then
    redis.call('HDEL', KEYS[2], 'scan')
  else
    redis.call('HSET', KEYS[2], 'scan', page[1])
  end
end

-- Takes the entries out of the index that Redis has forgotten, or is about to forget. A key may have been written anew since.
local function forgetEnded()
  for _, ended in ipairs(redis.call('ZRANGEBYSCORE', ENDS, '-inf', text(nowMillis), 'LIMIT', 0, MOST_AT_ONCE)) do
    local tag, key = string.match(ended, '^(.%d+:%d+:)(.*)$')
    local present = redis.call('HGET', PREFIX .. key, 'index')
    if present == tag then
      redis.call('HDEL', PREFIX .. key, 'index')
      leave(key, tag)
    elseif present and string.sub(present, 1, 1) == string.sub(tag, 1, 1) then
      count(tag, cacheOf(key), -1)
      redis.call('ZREM', ENDS, ended)
    else
      leave(key, tag)
    end
  end
end

local function forgetDead()
  local horizon = math.max(tonumber(ARGV[3]), all[6] == ARGV[1] and tonumber(all[5]) or 0)
  local floor = math.max(horizon, tonumber(all[2] or '0'))
  redis.call('HSET', KEYS[2], 'fence', ARGV[1], 'floor', text(floor), 'horizon', text(horizon), 'horizonEpoch', ARGV[1])
  local markVersion = 0
  for _, key in ipairs(redis.call('ZRANGEBYSCORE', DEAD, '-inf', text(horizon), 'LIMIT', 0, MOST_AT_ONCE)) do
    local stored = redis.call('HMGET', PREFIX .. key, 'version', 'index')
    markVersion = stored[2] == 'm' and math.max(markVersion, tonumber(stored[1])) or markVersion
    redis.call('UNLINK', PREFIX .. key)
    leave(key, false)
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
      else
        found[#found + 1] = { cache, sizes[1], sizes[2] or '0', sizes[3] or '0', sizes[4] or '0', descriptor or '' }
      end
    end
  end
  return found
end

local function oldest(cache, onlyLoaded, limit)
  local loaded = redis.call('ZRANGE', orderOf('l', cache), 0, limit - 1, 'WITHSCORES')
  local put = onlyLoaded and {} or redis.call('ZRANGE', orderOf('p', cache), 0, limit - 1, 'WITHSCORES')
  local found, l, p = {}, 1, 1
  while #found < limit and (loaded[l] or put[p]) do
    local key
    if loaded[l] and (not put[p] or tonumber(loaded[l + 1]) < tonumber(put[p + 1])) then
      key, l = loaded[l], l + 2
    else
      key, p = put[p], p + 2
    end
    local stored = redis.call('HMGET', PREFIX .. key, 'version', 'index')
    if stored[2] and stored[2] ~= 'm' then
      found[#found + 1] = { key, stored[1], text(sizeOf(stored[2]) + (onlyLoaded and REDIS_BYTES or 0)) }
    end
  end
  return found
end

if not all[3] then
  redis.call('HSET', KEYS[2], 'order', 0)
end
if all[4] or not all[3] then
  scan(all[4] or '0')
end
forgetEnded()
if ARGV[3] ~= '0' and tonumber(ARGV[1]) >= tonumber(all[1]) then
  forgetDead()
end
for i = 8, #ARGV do
  spare(ARGV[i])
end

local info = redis.pcall('INFO', 'memory')
local function figure(name)
  return type(info) == 'string' and string.match(info, '\n' .. name .. ':(%d+)') or '0'
end

-- Redis doesn't count the buffers for its replicas and its file against its limit.
local used = tonumber(figure('used_memory')) - tonumber(figure('mem_not_counted_for_evict'))
return {
  text(math.max(0, used)), figure('maxmemory'),
  redis.call('HGET', SIZES, 'dead') or '0',
  text(tonumber(redis.call('ZRANGE', DEAD, 0, 0, 'WITHSCORES')[2] or '0')),
  text(tonumber(redis.call('ZRANGE', DEAD, -1, -1, 'WITHSCORES')[2] or '0')),
  caches(),
  ARGV[7] == '0' and {} or oldest(ARGV[5], ARGV[6] == '1', tonumber(ARGV[7]))
}
