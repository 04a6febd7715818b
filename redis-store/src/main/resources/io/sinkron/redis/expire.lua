-- Removes some dedup ids and requests of one queue whose time is over, whoever owns it. No operation counts them any more, so none can tell.
-- KEYS are the queue's meta, dedups, dedup-ages and requests; ARGV is the clock, '' for Redis' own. Answers in how many milliseconds the next ones are over,
-- -1 if there are none. It only removes, so it runs in a full Redis. Script.java defines KEYED; queue-1-state.lua and queue-5-enqueues.lua have the formats.

local call = redis.call
local DAY, MOVED = 86400000, 4503599627370496
local LIMIT, DRAWN = 500, 32

local meta = call('HMGET', KEYS[1], 'state', 'window')
if not meta[1] then
  return { -1 }
end
local now = tonumber(ARGV[1])
if not now then
  local time = call('TIME')
  now = time[1] * 1000 + math.floor(time[2] / 1000)
end
now = math.max(now, (struct.unpack('>I8', meta[1])))

local due = math.huge

local function text(number)
  return string.format('%.0f', number)
end

local function removeIds(ids)
  call('HDEL', KEYS[2], unpack(ids))
end

-- Removes the requests that are over, and notes when the others are. `records` has a key and its record in turn.
local function removeRequests(records)
  for i = 1, #records, 2 do
    local left = records[i + 1] and struct.unpack('>i8', records[i + 1]) + DAY - now
    if left and left <= 0 then
      call('HDEL', KEYS[4], records[i])
    end
    due = math.min(due, left or due)
  end
end

-- The record decides, because release 0.2.0 may have written it again without its age.
local function removeKeys(members)
  for i = 1, #members do
    local key = string.sub(members[i], 2)
    removeRequests({ key, call('HGET', KEYS[4], key) })
  end
end

-- Removes the ages in a range of scores up to `through`, and what they stand for.
local function expire(from, to, through, limit, remove)
  local over = call('ZRANGEBYSCORE', KEYS[3], from, text(through), 'LIMIT', 0, limit)
  if #over > 0 then
    remove(over)
    call('ZREM', KEYS[3], unpack(over))
  end
  local first = call('ZRANGEBYSCORE', KEYS[3], from, to, 'WITHSCORES', 'LIMIT', 0, 1)[2]
  due = math.min(due, first and first - through or due)
end

local window, forgotten = DAY, 0
if meta[2] then
  window, forgotten = struct.unpack('>I8I8', meta[2])
end
expire('-inf', '(' .. text(KEYED), math.max(forgotten, now - window), LIMIT, removeIds)
expire(text(KEYED), '(' .. text(MOVED), KEYED + now - DAY, LIMIT / 5, removeKeys)
expire(text(MOVED), '+inf', MOVED + now - DAY, LIMIT, removeIds)

-- Nonces, and the keys that release 0.2.0 wrote, have no ages. Samples find them, for as long as each one has some.
removeRequests(call('HRANDFIELD', KEYS[4], DRAWN, 'WITHVALUES'))
return { due == math.huge and -1 or math.max(0, due) }
