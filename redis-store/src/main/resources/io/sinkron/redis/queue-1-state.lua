-- Operations on queues. QueueTable (Java) says what each one means. The parts are one text, which Redis 7 loads once as a library of functions, and an
-- older one runs as a script; each part uses those before it. begin() resets the state of a call.
--
-- KEYS are the "meta" keys of the queues that are called together; a Redis Cluster also needs the others, behind them. ARGV: the clock ('' for Redis'
-- own), the budget, whether there are enqueues, how many queues there are; then for each queue the caller's epoch, the caller's name and turn, how many arguments follow, and those:
-- a letter for each operation and what READ expects.
--
-- A message is known by its key: its sequence as twelve hexadecimal digits, so that equal scores sort by sequence.

local pack, unpackStruct = struct.pack, struct.unpack
local sub, char, format, match = string.sub, string.char, string.format, string.match
local min, max, floor = math.min, math.max, math.floor
local unpack, tonumber = unpack, tonumber

-- Redis does nothing else meanwhile. So a call stops once it has spent its budget, and its reply says what is left to be asked for.
-- The unit is one command; long lists of arguments, long texts and each message cost more. Each call gets on by at least one message.
local budget, spent = 0, 0
local MESSAGE_COST = 3 -- beside its commands

local function isSpent(done)
  return done > 0 and spent >= budget
end

local redisCall = redis.call

local function call(...)
  spent = spent + 1
  return redisCall(...)
end

local META, BODY, DELIVERIES, READY, HELD, DELAYED, FLIGHT, EXPIRY
local MEMBERS, GROUPS, CONSUMERS, BUCKETS, BUCKET_ORDER
local DEDUPS, DEDUP_AGES, REQUESTS, MOVES, MOVE_ORDER, MOVE_LANES, INCOMING

local SUFFIXES = {
  'body', 'deliveries', 'ready', 'held', 'delayed', 'flight', 'expiry', 'members', 'groups', 'consumers', 'buckets', 'bucket-order', 'dedups',
  'dedup-ages', 'requests', 'moves', 'move-order', 'move-lanes', 'incoming'
}

-- The names of the keys of queues that were called lately.
local names, named = {}, 0
local MOST_NAMED = 1000

local function namesOf(meta)
  local keys = names[meta]
  if not keys then
    if named >= MOST_NAMED then
      names, named = {}, 0
    end
    keys = {}
    for i = 1, #SUFFIXES do
      keys[i] = sub(meta, 1, -5) .. SUFFIXES[i]
    end
    names[meta], named = keys, named + 1
  end
  return keys
end

local DAY = 86400000         -- ms that dedup ids, idempotency keys and the epoch of an absent queue are kept
local HOUR = 3600000         -- ms that the nonce of a request is kept
local SWEEP = 256            -- as QueueTable.RECEIVE_SWEEP_LIMIT
local EXTRA = 10             -- as QueueSettings.EXTRA_DELIVERIES
local CHUNK = 1000           -- values passed to one command; even, for commands that take pairs
local BUCKET = 256           -- sequences that are counted together
local PLACE = 562949953421312 -- 2^49: a place is (9 - priority) * 2^49 + sequence, exact in a double
local MOVING = 9007199254740992 -- 2^53: the rank of messages on their way to another queue, behind all times

-- priority, enqueued at, expires at (0: never), id tag, group ('' for none, else '+' and its name); the rest is opaque
local MESSAGE = '>BI8I8Bc0I4c0'

-- times delivered, times failed, priority, expires at, claim (length of id tag, id tag, nonce; '' without a receipt), group, consumer
local DELIVERY = '>I4I4BI8I2c0I4c0I4c0'

-- Space behind records that would be shorter than 65 bytes (hash-max-listpack-value) makes Redis keep them in a hash table: in the compact list that it uses
-- for up to 128 short ones, each look-up reads half of them.
local SPACE = '        '
local WIDE_DELIVERY, MORE_SPACE = DELIVERY .. 'c8', SPACE .. SPACE .. SPACE

local wrote -- whether this call has changed anything in the queue

local function write(...)
  spent = spent + 1
  local reply = redisCall(...)
  wrote = true
  return reply
end

-- One command for a long list of arguments; the sum of its replies.
local function writeAll(command, key, values)
  local size = #values
  if size == 0 then
    return 0
  end
  spent = spent + size / 4
  if size <= CHUNK then
    return write(command, key, unpack(values))
  end
  local sum = 0
  for from = 1, size, CHUNK do
    sum = sum + write(command, key, unpack(values, from, min(from + CHUNK - 1, size)))
  end
  return sum
end

-- Text that Redis has handed over, or false for none.
local function weighed(text)
  if text then
    spent = spent + #text / 1000
  end
  return text
end

-- One read for a long list of fields.
local function readAll(key, fields)
  local size = #fields
  if size == 0 then
    return fields
  end
  spent = spent + size / 4
  local values = call('HMGET', key, unpack(fields, 1, min(size, CHUNK)))
  for from = CHUNK + 1, size, CHUNK do
    local part = call('HMGET', key, unpack(fields, from, min(from + CHUNK - 1, size)))
    for i = 1, #part do
      values[from + i - 1] = part[i]
    end
  end
  for i = 1, size do
    spent = spent + #(values[i] or '') / 1000
  end
  return values
end

-- The values that seldom change: paused, how many messages have died, visibility, most deliveries, most messages, retention; the dead-letter queue ('' for none,
-- else '+' and its name); the one that was named last, as also messages that wait go there; and what is known of the enqueue whose messages are in INCOMING
-- ('' for none). It is there as long as the queue exists.
local SETTINGS = '>BI8I8I8I8I8I4c0I4c0I4c0'

-- The values that change with each call: the queue's time, the sequence of the last message, how many were acknowledged, and how many are stored of the newest bucket.
local STATE = '>I8I8I8i4'

local clock        -- the store's time in ms
local isFull       -- whether Redis has no memory left for messages
local myEpoch, me  -- of the caller: epoch; name and turn

local epoch, caller -- that the queue knows; texts
local exists
local mark          -- the queue's time, never falls
local sequence      -- of the last message: as many were enqueued
local acked         -- how many were acknowledged
local newest, inNewest -- the number of the newest bucket, and how many messages of it are stored
local dead, paused, visibility, maxDeliveries, maxLength, retention, deadLetter, graveyard, incoming
local hasChanged    -- whether one of these has
local stored        -- as it was read

local buckets, groups, firsts, moves -- see there

local function forgetSettings()
  exists, mark, sequence, acked, inNewest, dead, paused = false, 0, 0, 0, 0, 0, false
  visibility, maxDeliveries, maxLength, retention, deadLetter, graveyard, incoming = 30000, 16, 0, 0, '', '', ''
end

-- The digits of a whole number. Redis would format a number as a double, which takes several times as long.
-- '%d' takes a long of C, which has 32 bits on some platforms.
local WHOLE = format('%d', PLACE) == '562949953421312' and '%d' or '%.0f'

local function text(number)
  return format(number <= MOVING and WHOLE or '%.0f', number) -- a caller's cursor may exceed any long
end

-- Reads the state of a queue. Returns an error text if the call must be refused.
local function begin(meta, itsEpoch, itsName)
  local keys = namesOf(meta)
  META, myEpoch, me = meta, itsEpoch, itsName
  BODY, DELIVERIES, READY, HELD, DELAYED, FLIGHT, EXPIRY, MEMBERS, GROUPS, CONSUMERS, BUCKETS, BUCKET_ORDER = unpack(keys, 1, 12)
  DEDUPS, DEDUP_AGES, REQUESTS, MOVES, MOVE_ORDER, MOVE_LANES, INCOMING = unpack(keys, 13, 19)
  wrote, hasChanged = false, false
  buckets, groups, firsts, moves = {}, {}, {}, nil
  stored = call('HMGET', META, 'epoch', 'caller', 'state', 'settings')
  epoch, caller = stored[1] or '0', stored[2] or ''
  if stored[4] then
    exists = true
    -- An earlier build counted the newest bucket like all others, and wrote four bytes less.
    mark, sequence, acked, inNewest = unpackStruct(STATE, #stored[3] < 28 and stored[3] .. '\0\0\0\0' or stored[3])
    paused, dead, visibility, maxDeliveries, maxLength, retention, deadLetter, graveyard, incoming = unpackStruct(SETTINGS, stored[4])
    paused = paused == 1
  else
    forgetSettings()
  end
  newest = floor(sequence / BUCKET)
  -- A store begins a new turn when a call of its own has failed. A call of an earlier turn was under way for long; its caller has given it up, and may have
  -- repeated it. So nothing of it may be done now.
  if caller ~= me then
    local name, turn = match(me, '^(%x+) (%d+)$')
    local known, last = match(caller, '^(%x+) (%d+)$')
    if name == known and tonumber(turn) < tonumber(last) then
      return 'OVERTAKEN this call came after a later one of the same caller'
    end
  end
end

-- Writes what has changed. A queue that doesn't exist keeps its epoch for a day.
local function saveMeta()
  if epoch ~= myEpoch then
    return
  end
  if exists and stored[4] and not hasChanged and epoch == stored[1] and caller == me then -- nearly always
    local state = pack(STATE, mark, sequence, acked, inNewest)
    if state ~= stored[3] then
      write('HSET', META, 'state', state)
    end
    return
  end
  local changes, size = {}, 0
  local function change(field, value)
    changes[size + 1], changes[size + 2] = field, value
    size = size + 2
  end
  if epoch ~= stored[1] then
    change('epoch', epoch)
  end
  if caller ~= me then
    change('caller', me)
  end
  if exists then
    local state = pack(STATE, mark, sequence, acked, inNewest)
    if state ~= stored[3] then
      change('state', state)
    end
    if hasChanged or not stored[4] then
      change('settings', pack(
        SETTINGS, paused and 1 or 0, dead, visibility, maxDeliveries, maxLength, retention, #deadLetter, deadLetter, #graveyard, graveyard, #incoming,
        incoming))
    end
  elseif stored[4] then
    write('HDEL', META, 'state', 'settings')
  end
  if size > 0 then
    write('HSET', META, unpack(changes))
  end
  if exists and not stored[4] then
    write('PERSIST', META)
  elseif not exists and (size > 0 or stored[4]) then
    write('PEXPIRE', META, DAY)
  end
end

-- The first score of each sorted set of times: false for an empty one, nil if not known.
local function first(key)
  local score = firsts[key]
  if score == nil then
    score = tonumber(call('ZRANGE', key, '0', '0', 'WITHSCORES')[2]) or false
    firsts[key] = score
  end
  return score
end

local function putTime(key, score, k)
  write('ZADD', key, score, k)
  local known = firsts[key]
  if known == false or known and score < known then
    firsts[key] = score
  end
end

-- Many at once: scores and keys.
local function putTimes(key, scored)
  if #scored > 0 then
    writeAll('ZADD', key, scored)
    firsts[key] = nil
  end
end

local function takeTime(key, k)
  firsts[key] = nil
  return write('ZREM', key, k)
end

-- The arguments of the operations: the next one, and the last one of this queue.
local ARGUMENTS, at, last

local function argument()
  at = at + 1
  return ARGUMENTS[at - 1]
end

local function number()
  at = at + 1
  return ARGUMENTS[at - 1] + 0
end

-- A counted list of arguments.
local function list()
  local size = number()
  if size <= CHUNK then
    at = at + size
    return { unpack(ARGUMENTS, at - size, at - 1) }
  end
  local values = {}
  for i = 1, size do
    values[i] = argument()
  end
  return values
end

-- For the letter of each operation, what reads its arguments and gives back what does it at a time: refused operations have to be read too.
local READ = {}
local READS = {} -- letters of those that leave the queue's time as it is
