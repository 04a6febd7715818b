-- Operations on queues. QueueTable (Java) says what each one means. The parts are one text, which Redis 7 loads once as a library of functions, and an
-- older one runs as a script; each part uses those before it. Parts 3 to 7 are the body of defineIndexed(), which plain messages don't need.
--
-- KEYS are the "meta" keys of the queues that are called together, then their fence; a Redis Cluster also needs the others, behind them. ARGV: the clock ('' for
-- Redis' own), the budget, whether there are enqueues, how many queues there are, the cluster's feature level; then for each queue the caller's epoch, the caller's
-- name and turn, how many arguments follow, and those: a letter for each operation and what READ expects.
--
-- Lua lets a function use 60 names from outside itself, and defineIndexed() is one function. So values that belong together share a table.
--
-- A message is known by its key: its sequence as twelve hexadecimal digits, so that equal scores sort by sequence.

local pack, unpackStruct = struct.pack, struct.unpack
local sub, byte, char, format, concat = string.sub, string.byte, string.char, string.format, table.concat
local floor, unpack, tonumber = math.floor, unpack, tonumber
local redisCall = redis.call

local DAY = 86400000 -- ms that idempotency keys, the dedup ids of moves and the epoch of an absent queue are kept
local CHUNK = 1000   -- values passed to one command; even, for commands that take pairs
local BUCKET = 256   -- sequences that are counted together
local NEVER = math.huge
local NONE = {}      -- a list that stays empty

-- Redis does nothing else meanwhile. So a call stops once it has spent its budget, and its reply says what is left to be asked for.
-- The unit is one command; long lists of arguments, long texts and each message cost more. Each call gets on by at least one message.
local budget, spent = 0, 0

local wrote -- whether this call has changed anything in the queue

local function call(...)
  spent = spent + 1
  return redisCall(...)
end

local function write(...)
  spent = spent + 1
  local reply = redisCall(...)
  wrote = true
  return reply
end

-- The arguments of the operations: the next one, and the last one of this queue.
local ARGUMENTS, at, last

local replies, replied -- of all queues; how many there are

local function reply(value)
  replied = replied + 1
  replies[replied] = value
end

-- The values that change with each call: mark, sequence, acked, inNewest, runFirst, runSize, open, openDue, isBare, firstClean.
local STATE, STATE_BYTES = '>I8I8I8i4I8I4I2I8BI8', 59

-- The values that seldom change: paused, how many messages have died, visibility, most deliveries, most messages, retention; the dead-letter queue ('' for none,
-- else '+' and its name); the one that was named last, as also messages that wait go there; and what is known of the enqueue whose messages are in INCOMING
-- ('' for none). It is there as long as the queue exists.
local SETTINGS = '>BI8I8I8I8I8I4c0I4c0I4c0'

-- Space behind records that would be shorter than 65 bytes (hash-max-listpack-value) makes Redis keep them in a hash table: in the compact list that it uses
-- for up to 128 short ones, each look-up reads half of them.
local SPACE = '                        '

local isFull -- whether Redis has no memory left for messages

-- From feature level 2 on, queues that don't exist have no META. They share the hash FENCE: the highest epoch in which any of them was claimed or dropped, and
-- for each caller in that epoch its latest turn. It is read at every level, because the nodes learn of the level one by one.
local FENCE, level
local fenceCaller -- what FENCE has for this caller, if it has the queue's epoch

-- The field `window` of META, if the queue ever had another deduplication window than a day: the window, and the time up to which dedup ids stay forgotten
-- although it has grown.
local WINDOW = '>I8I8'
local dedup = { window = DAY, forgotten = 0 }

local META, PREFIX  -- the queue's first key, and the start of the others
local myEpoch, me   -- of the caller: epoch; name and turn
local stored        -- what META had: epoch, caller, state, settings, window
local epoch         -- that the queue knows; a text
local exists
local mark          -- the queue's time, never falls
local sequence      -- the last one that a message or a turn has taken
local acked         -- how many were acknowledged
local firstClean    -- the sequence from which on no delivery has ended without an ack; 0 while that isn't recorded
local newest, inNewest -- the number of the newest bucket, and how many messages of it are stored
local runFirst, runSize, open, openDue, isBare, opened -- see part 2
local settings = {} -- the values of SETTINGS: paused, dead, visibility, maxDeliveries, maxLength, retention, deadLetter, graveyard
local incoming      -- the last value of SETTINGS
local hasChanged    -- whether a value of SETTINGS has changed

-- The field `order` of META: a queue that has it follows the rules of feature level 4, even for a caller that doesn't know of that level yet. It has how many
-- sequences were taken as the turns of postponed messages. Then follows where reorder() goes on in MEMBERS; '' once it is done.
local order = {}

function order.load(saved)
  order.saved, order.isSet, order.turns, order.from = saved, saved and true, 0, ''
  if saved then
    order.turns, order.from = unpackStruct('>I8', saved), sub(saved, 9)
  end
end

function order.save()
  local now = exists and order.isSet and pack('>I8', order.turns) .. order.from
  if now and now ~= order.saved then
    write('HSET', META, 'order', now)
  end
end

-- Whether reorder() has work to do.
function order.isDue()
  return order.from ~= '' or level >= 4 and not order.isSet
end

-- The field `bytes` of META, while the queue has a bound of bytes: that bound, the bytes of its messages, and how far these are counted. Other queues don't
-- pay for the count, so it begins with the bound: stage 1 counts the buckets from `from` on, stage 2 the moves behind that sequence, and 0 is done.
-- With the field `order`, the bytes of the moves alone follow.
local bytes = { FORMAT = '>I8I8BI8' }

function bytes.load(saved)
  bytes.saved, bytes.most, bytes.used, bytes.stage, bytes.from, bytes.leaving = saved, 0, 0, 0, 0, 0
  if saved then
    bytes.most, bytes.used, bytes.stage, bytes.from, bytes.leaving = unpackStruct(bytes.FORMAT .. 'I8', saved .. string.rep('\0', 8))
  end
end

function bytes.save()
  local now = bytes.most > 0 and pack(bytes.FORMAT, bytes.most, math.max(0, bytes.used), bytes.stage, bytes.from)
  now = now and order.isSet and now .. pack('>I8', math.max(0, bytes.leaving)) or now
  if now and now ~= bytes.saved then
    write('HSET', META, 'bytes', now)
  elseif bytes.saved and not now then
    write('HDEL', META, 'bytes')
  end
end

function bytes.countAnew(stage)
  bytes.used, bytes.leaving, bytes.stage, bytes.from = 0, 0, bytes.most > 0 and stage or 0, 0
end

-- Returns how much a message counts, by its length as it is stored; 0 stands for none. Script.java defines UNSTORED_BYTES.
function bytes.of(length)
  return length > 0 and length + UNSTORED_BYTES or 0
end

function bytes.add(length, sign)
  bytes.used = bytes.used + sign * bytes.of(length)
end

-- Adds to the part of the bytes that belongs to moves.
function bytes.addLeaving(length, sign)
  bytes.leaving = bytes.leaving + sign * bytes.of(length)
end

-- To be called before a message is removed.
function bytes.removing(key)
  if bytes.most > 0 then
    bytes.add(call('HSTRLEN', PREFIX .. 'body', key), -1)
  end
end

local function forget()
  exists, mark, sequence, acked, inNewest, runFirst, runSize, open, openDue, isBare, firstClean = false, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0
  settings.dead, settings.paused, settings.visibility, settings.maxDeliveries = 0, false, 30000, 16
  settings.maxLength, settings.retention, settings.deadLetter, settings.graveyard, incoming = 0, 0, '', '', ''
  dedup.window, dedup.forgotten = DAY, 0
  bytes.load(false)
  order.load(false)
end

-- Sets the deduplication window of a queue that exists.
function dedup.configure(window, now)
  if window ~= dedup.window then
    dedup.window, dedup.forgotten = window, math.max(dedup.forgotten, now - dedup.window)
    write('HSET', META, 'window', pack(WINDOW, window, dedup.forgotten))
  end
end

-- Bucket (256 sequences) -> change of how many messages of it are stored; nil for none. Buckets answer which message is the oldest, for little memory.
-- The newest bucket is counted in the queue's state, so that the messages of a short queue come and go without a bucket of their own.
local buckets

local function count(itsSequence, change)
  local bucket = floor(itsSequence / BUCKET)
  if bucket == newest then
    inNewest = inNewest + change
  elseif change ~= 0 then
    buckets = buckets or {}
    buckets[bucket] = (buckets[bucket] or 0) + change
  end
end

local function saveBuckets()
  -- The newest bucket may change although no message was counted: later calls place those of a long enqueue.
  local latest = floor(sequence / BUCKET)
  if latest ~= newest then
    buckets = buckets or {}
    buckets[newest], inNewest = inNewest, buckets[latest] or 0
    buckets[latest], newest = nil, latest
  end
  if not buckets then
    return
  end
  for number, change in pairs(buckets) do
    if change ~= 0 then
      local bucket = format('%010x', number)
      local size = write('HINCRBY', PREFIX .. 'buckets', bucket, change)
      if size <= 0 then
        write('HDEL', PREFIX .. 'buckets', bucket)
        write('ZREM', PREFIX .. 'bucket-order', bucket)
      elseif size == change then
        write('ZADD', PREFIX .. 'bucket-order', 0, bucket)
      end
    end
  end
  buckets = nil
end

local function myName()
  return string.match(me, '^%x+')
end

-- A store begins a new turn when a call of its own has failed. A call of an earlier turn was under way for long; its caller has given it up, and may have
-- repeated it. So nothing of it may be done now.
local function isOvertakenBy(caller)
  if not caller or caller == me then
    return false
  end
  local name, turn = string.match(me, '^(%x+) (%d+)$')
  local known, latest = string.match(caller, '^(%x+) (%d+)$')
  return name == known and tonumber(turn) < tonumber(latest)
end

-- Raises the epoch of a queue that doesn't exist to that of the fence. Returns whether it is the fence's then.
local function readFence()
  local fence = call('HMGET', FENCE, 'epoch', myName())
  local isFenced = fence[1] and tonumber(fence[1]) >= tonumber(epoch)
  epoch, fenceCaller = isFenced and fence[1] or epoch, isFenced and fence[2]
  return isFenced
end

-- Leaves the epoch and the caller of a queue that doesn't exist to the fence, for a day, and removes its META.
local function saveFence()
  if not readFence() then
    write('DEL', FENCE)
  end
  if epoch == myEpoch then
    fenceCaller = isOvertakenBy(fenceCaller) and fenceCaller or me
    write('HSET', FENCE, 'epoch', epoch, myName(), fenceCaller)
    write('PEXPIRE', FENCE, DAY)
  end
  write('UNLINK', META)
  stored = NONE
end

-- To be called when a queue that doesn't exist was claimed, or has just been dropped.
local function keepAbsent()
  if level >= 2 then
    saveFence()
  else
    write('HDEL', META, 'window', 'bytes')
  end
end

-- Reads the state of a queue. Returns an error text if the call must be refused.
local function begin()
  PREFIX, hasChanged, buckets, opened = sub(META, 1, -5), false, nil, nil
  stored = call('HMGET', META, 'epoch', 'caller', 'state', 'settings', 'window', 'exists', 'bytes', 'order')
  epoch = stored[1] or '0'
  if stored[4] then
    exists = true
    -- Earlier builds wrote fewer values, and zeros mean what they did.
    local state = #stored[3] < STATE_BYTES and stored[3] .. string.rep('\0', STATE_BYTES) or stored[3]
    mark, sequence, acked, inNewest, runFirst, runSize, open, openDue, isBare, firstClean = unpackStruct(STATE, state)
    settings.paused, settings.dead, settings.visibility, settings.maxDeliveries, settings.maxLength,
      settings.retention, settings.deadLetter, settings.graveyard, incoming = unpackStruct(SETTINGS, stored[4])
    settings.paused, fenceCaller = settings.paused == 1, nil
    bytes.load(stored[7])
    order.load(stored[8])
    dedup.window, dedup.forgotten = DAY, 0
    if stored[5] then
      dedup.window, dedup.forgotten = unpackStruct(WINDOW, stored[5])
    end
  elseif stored[6] == '1' and (not stored[2] or call('EXISTS', PREFIX .. 'body', PREFIX .. 'moves') > 0) then
    -- Only builds before release 0.1.0 wrote this field. A new queue would overwrite their messages.
    return 'the keys ' .. PREFIX .. '* are from before release 0.1.0 and are left as they are: run `sinkron migrate`, or delete them'
  else
    forget()
    readFence()
  end
  newest = floor(sequence / BUCKET)
  if isOvertakenBy(stored[2]) or isOvertakenBy(fenceCaller) then
    return 'OVERTAKEN this call came after a later one of the same caller'
  end
end

-- Writes what has changed. At feature level 1 a queue that doesn't exist keeps its epoch in its META, for a day.
local function saveMeta()
  if epoch ~= myEpoch then
    return
  end
  if not exists and level >= 2 then
    if fenceCaller ~= me then
      saveFence()
    end
    return
  end
  bytes.save()
  order.save()
  local state = pack(STATE, mark, sequence, acked, inNewest, runFirst, runSize, open, openDue, isBare, firstClean)
  if exists and stored[4] and not hasChanged and epoch == stored[1] and me == stored[2] then -- nearly always
    if opened or state ~= stored[3] then
      write('HSET', META, 'state', state, unpack(opened or NONE))
    end
    return
  end
  local changes = opened or {}
  local function change(field, value)
    local size = #changes
    changes[size + 1], changes[size + 2] = field, value
  end
  if epoch ~= stored[1] then
    change('epoch', epoch)
  end
  if me ~= stored[2] then
    change('caller', me)
  end
  if exists then
    change('state', state)
    if hasChanged or not stored[4] then
      change('settings', pack(
        SETTINGS, settings.paused and 1 or 0, settings.dead, settings.visibility, settings.maxDeliveries, settings.maxLength, settings.retention,
        #settings.deadLetter, settings.deadLetter, #settings.graveyard, settings.graveyard, #incoming, incoming) .. SPACE)
    end
  elseif stored[4] then
    write('HDEL', META, 'state', 'settings')
  end
  if #changes > 0 then
    write('HSET', META, unpack(changes))
  end
  if exists and not stored[4] then
    write('PERSIST', META)
  elseif not exists and (#changes > 0 or stored[4]) then
    write('PEXPIRE', META, DAY)
  end
end
