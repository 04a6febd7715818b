-- The index by which the cluster evicts: see MemoryUpkeep. It begins with the first upkeep, which comes from feature level 3 on, and precedes each script that
-- changes main memory. KEYS[2] is the hash for all keys. The index's own keys begin with its name, and so are in its slot:
--   :sizes          hash        for each cache e (entries), b (bytes), l (loaded bytes) and v (evictions), each followed by the name; 'dead' for the tombstones
--   :l:<cache>      sorted set  the loaded entries, in the order in which they were stored or spared; :p:<cache> has those that were put
--   :dead           sorted set  the tombstones that a horizon removes, by version
--   :ends           sorted set  the entries that Redis will forget by itself, by that time; each with its tag before it
--   :expired        hash        e, b and l as in :sizes, for the expired entries. These are the members of :ends up to the time 'through'; 'total' counts them
--   :waiting        sorted set  from feature level 4 on, the keys with an expiry that no horizon has reached, by version. It keeps older values out when Redis has forgotten the key
-- The hash of an entry has its tag in the field 'index': l or p, then size:version:. That of a tombstone with a client's mark has m there.
-- The index may be out of date, because Redis forgets keys without telling it. So only a key's own hash decides what happens to the key.
local SIZES, DEAD, ENDS, EXPIRED = KEYS[2] .. ':sizes', KEYS[2] .. ':dead', KEYS[2] .. ':ends', KEYS[2] .. ':expired'
local WAITING = KEYS[2] .. ':waiting'
local PREFIX = string.sub(KEYS[2], 1, -4) .. ':'

-- An entry counts as in the replicated memory. Where the room in Redis matters, its hash and its places in the index count, too.
local ENTRY_BYTES, REDIS_BYTES = 210, 400

local function text(number)
  return string.format('%.0f', number)
end

-- Returns the name of a key's cache, and whether the key is its descriptor: see CacheKeys.
local function cacheOf(key)
  local length = string.byte(key, 1) == 0 and string.byte(key, 2) or 0
  if length < 1 or length > 64 or #key < length + 10 then
    return '', false
  end
  return string.sub(key, 3, length + 2), string.sub(key, length + 3) == '\0\0\0\0\0\0\0\0'
end

local function varint(value, at)
  local number, scale, byte = 0, 1, 128
  while byte >= 128 do
    byte = string.byte(value, at)
    number, scale, at = number + byte % 128 * scale, scale * 128, at + 1
  end
  return number, at
end

-- Returns whether an encoded value is a tombstone, whether it has the flag of a loaded value, and its expiry in cluster time.
local function headOf(value)
  local _, flagAt = varint(value, 1)
  local length, bytesAt = varint(value, flagAt + 1)
  return string.byte(value, flagAt) == 1, length > 0 and string.byte(value, bytesAt) % 2 == 1, (varint(value, bytesAt + length))
end

local function orderOf(kind, cache)
  return KEYS[2] .. ':' .. kind .. ':' .. cache
end

local function sizeOf(tag)
  return tonumber(string.match(tag, '^.(%d+)'))
end

-- Adds an entry to the hash SIZES or EXPIRED, or subtracts it.
local function count(sizes, tag, cache, sign)
  redis.call('HINCRBY', sizes, 'e' .. cache, sign)
  redis.call('HINCRBY', sizes, 'b' .. cache, text(sign * sizeOf(tag)))
  if string.sub(tag, 1, 1) == 'l' then
    redis.call('HINCRBY', sizes, 'l' .. cache, text(sign * (sizeOf(tag) + REDIS_BYTES)))
  end
end

-- Enters a value that isn't a tombstone. endMillis is when Redis forgets it, by Redis's clock; false for never.
local function enter(key, version, value, endMillis)
  local cache, isDescriptor = cacheOf(key)
  local isDeleted, isLoaded = headOf(value)
  if isDeleted then
    return
  elseif isDescriptor then
    redis.call('HINCRBY', SIZES, 'e' .. cache, 0)
    return
  end
  local kind = isLoaded and cache ~= '' and 'l' or 'p'
  local tag = kind .. text(#key + #value + ENTRY_BYTES) .. ':' .. version .. ':'
  redis.call('HSET', PREFIX .. key, 'index', tag)
  count(SIZES, tag, cache, 1)
  if cache ~= '' then
    redis.call('ZADD', orderOf(kind, cache), redis.call('HINCRBY', KEYS[2], 'order', 1), key)
  end
  if endMillis then
    redis.call('ZADD', ENDS, text(endMillis), tag .. key)
  end
end

-- Subtracts an entry from the sizes, and removes its end.
local function uncount(key, tag, cache)
  count(SIZES, tag, cache, -1)
  local endMillis = redis.call('ZSCORE', ENDS, tag .. key)
  if endMillis then
    redis.call('ZREM', ENDS, tag .. key)
    if tonumber(endMillis) <= tonumber(redis.call('HGET', EXPIRED, 'through') or '-1') then
      count(EXPIRED, tag, cache, -1)
      redis.call('HINCRBY', EXPIRED, 'total', -1)
    end
  end
end

-- Takes a key out of the index. The tag is that of its hash, false for none. Returns whether it was an entry.
local function leave(key, tag)
  if tag and tag ~= 'm' then
    local cache = cacheOf(key)
    uncount(key, tag, cache)
    redis.call('ZREM', orderOf(string.sub(tag, 1, 1), cache), key)
    return true
  elseif redis.call('ZREM', DEAD, key) == 1 then
    redis.call('HINCRBY', SIZES, 'dead', -(#key + REDIS_BYTES))
  end
  return false
end
