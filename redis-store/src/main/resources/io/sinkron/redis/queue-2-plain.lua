-- Plain messages: short, of the default priority, without group, delay or expiry. Most messages are plain, and they pass a queue without an entry in any index.
--
-- The run is a range of sequences whose messages are ready, plain and were never delivered: `runSize` of them, from `runFirst` on.
-- A message that is taken from the run has an open delivery: a field of META, named by its receipt, with its marks, its end and its consumer. There are `open` of them, and
-- none ends before `openDue`. `opened` has the fields that aren't written yet. `isBare` is 1 if all indexes are known to be empty.
--
-- Each function in PLAIN does the next operation, with those of its kind that follow, or returns false and changes nothing. Then part 7 does the operation,
-- after it has put what the operation needs into the indexes.
--
-- Lists that begin as { false } have their first slots already, because growing a list is slow.

local PLAIN = {}

-- Script.java defines PLAIN_PRIORITY; PLAIN_BYTES, so that messages can be taken before their size is known; MOST_AT_ONCE, for messages that are enqueued
-- together; and SWEEP.
local MOST_IN_RUN = 100000   -- cancelling the last message of a run indexes all of them, and the queue waits meanwhile
local MOST_OPEN = 128        -- one call can index all of them
local MOST_RECEIVED = 160000 -- bytes that are delivered together, if all messages are as long as the first

-- The marks of a delivery, which are added up: it is reserved and not confirmed; its message is marked as a suspect.
local RESERVED, MARKED = 1, 2

-- Where a stored message (MESSAGE) has the length of its id tag.
local TAG_AT = 18

-- Whether the run can take so many messages, from that sequence on.
local function fitsRun(from, size)
  return runSize == 0 or runFirst + runSize == from and runSize + size <= MOST_IN_RUN
end

local function extendRun(from, size)
  runFirst, runSize = from - runSize, runSize + size
end

local HOUR = 3600000  -- ms that the nonce of a request is kept
local PRUNE_EACH = 64 -- enqueued messages between two searches for expired requests; sweeps search as well

-- The size of a random sample of requests. Nonces have no index of their ages, because most are settled soon.
local DRAWN = 32

local function pruneRequests(now, limit)
  local looked, old = 0, DRAWN
  while looked < limit and old > DRAWN / 4 do
    local drawn, over = call('HRANDFIELD', PREFIX .. 'requests', math.min(DRAWN, limit - looked), 'WITHVALUES'), {}
    for i = 1, #drawn, 2 do
      if now - unpackStruct('>i8', drawn[i + 1]) >= DAY then
        over[#over + 1] = drawn[i]
      end
    end
    if #over > 0 then
      spent = spent + #over / 4
      write('HDEL', PREFIX .. 'requests', unpack(over))
    end
    looked, old = looked + DRAWN, #over
  end
end

-- Returns the record of a request. Its key: '+' and the idempotency key, or '#' and the request's nonce. A nonce's record is backdated, so that it lasts an hour.
local function memoryOf(key, fingerprint, items, now)
  return pack('>i8', byte(key) == 35 and now + HOUR - DAY or now) .. fingerprint .. items .. SPACE
end

-- Writes keys and memories of requests in turn, whose messages came behind that sequence. For expire.lua, an idempotency key also gets an entry among the
-- ages of the dedup ids: behind a byte that no id has, and later by KEYED, where release 0.2.0 doesn't look.
local function remember(memories, behind, now)
  if floor(sequence / PRUNE_EACH) > floor(behind / PRUNE_EACH) then
    pruneRequests(now, SWEEP)
  end
  for from = 1, #memories, CHUNK do
    write('HSET', PREFIX .. 'requests', unpack(memories, from, math.min(from + CHUNK - 1, #memories)))
  end
  for i = 1, #memories, 2 do
    if byte(memories[i]) ~= 35 then
      write('ZADD', PREFIX .. 'dedup-ages', format('%.0f', KEYED + now), '\255' .. memories[i])
    end
  end
end

-- The arguments of an enqueue: 'E', id tag, key, fingerprint, kind, how many messages there are, and those. The kind is 'm' for moved messages, 'd' if
-- others have dedup ids, 'p' if all messages are plain, else ''. Those of the kind 'p' come as they are stored, from their id tag on.
-- An 'l' follows for the latest version of a group, and an 'x' for an exchange. A version's ticket follows its message.
-- Returns where the enqueues of plain messages end, how many messages they have, and their different keys.
local function plainEnqueues()
  local arguments, behind, total, keys, keyed = ARGUMENTS, at, 0, { false }, 0
  while behind <= last and arguments[behind] == 'E' and arguments[behind + 4] == 'p' do
    local key, size = arguments[behind + 2], arguments[behind + 5] + 0
    if size == 0 or total + size > MOST_AT_ONCE or keys[key] then
      break
    end
    behind, total = behind + 6 + size, total + size
    if key ~= '' then
      keyed = keyed + 1
      keys[keyed] = key
      if behind <= last then
        keys[key] = true
      end
    end
  end
  return behind, total, keys, keyed
end

function PLAIN.E(now)
  if isFull or settings.retention > 0 or bytes.most > 0 then
    return false
  end
  local behind, total, keys, keyed = plainEnqueues()
  if total == 0 or not fitsRun(sequence + 1, total) then
    return false
  end
  if settings.maxLength > 0 and call('HLEN', PREFIX .. 'body') + call('HLEN', PREFIX .. 'moves') + total > settings.maxLength then
    return false
  end
  local known = keyed > 0 and call('HMGET', PREFIX .. 'requests', unpack(keys, 1, keyed))
  for i = 1, keyed do
    if known[i] then
      return false
    end
  end
  local arguments, head, before = ARGUMENTS, pack('>BI8I8', PLAIN_PRIORITY, now, 0), sequence
  local bodies, memories, placed, kept = { false, false }, { false, false }, 0, 0
  while at < behind do
    local key, size = arguments[at + 2], arguments[at + 5] + 0
    local tag, itsKeys = char(#arguments[at + 1]) .. arguments[at + 1], size > 1 and {}
    for i = 1, size do
      local k = format('%012x', before + placed + i)
      bodies[2 * (placed + i) - 1], bodies[2 * (placed + i)] = k, head .. arguments[at + 5 + i]
      if itsKeys then
        itsKeys[i] = k
      end
    end
    local items = '0' .. (itsKeys and concat(itsKeys, tag .. '0') or bodies[2 * placed + 1]) .. tag
    if key ~= '' then
      memories[kept + 1], memories[kept + 2] = key, memoryOf(key, arguments[at + 3], items, now)
      kept = kept + 2
    end
    reply('E' .. items)
    at, placed = at + 6 + size, placed + size
  end
  write('HSET', PREFIX .. 'body', unpack(bodies))
  sequence, spent = before + total, spent + total
  extendRun(before + 1, total)
  local inLast = math.min(total, sequence % BUCKET + 1) -- they lie in two buckets at most
  count(sequence, inLast)
  count(before + 1, total - inLast)
  if kept > 0 then
    remember(memories, before, now)
  end
  return true
end

-- Does receives from the run, if READY is empty. Their arguments: 'R', most messages, visibility, consumer, nonce, due messages to touch, and the
-- kind: '' for a plain one, 'a' if suspects come alone, 'r' if it also reserves. A '+' follows the letter if earlier parts have delivered messages.
-- `due` is the first time in the indexes. A reply: 'r', next due, whether there are moves, when the deliveries end, the first sequence, the messages.
local function receivePlain(now, due, moves)
  due = open > 0 and openDue < due and openDue or due
  if settings.paused or due <= now then
    return false
  end
  local arguments, behind, total = ARGUMENTS, at, 0
  while behind <= last and arguments[behind] == 'R' and behind - at < 7 * MOST_OPEN do
    local wanted = total + arguments[behind + 1]
    wanted = wanted < runSize and wanted or runSize
    if open + wanted > MOST_OPEN then
      break
    end
    behind, total = behind + 7, wanted
  end
  if behind == at then
    return false
  end
  local keys, messages = { false }, NONE
  if total > 0 then
    for i = 1, total do
      keys[i] = format('%012x', runFirst + i - 1)
    end
    -- Many long messages are left to part 7, which delivers them in several calls.
    if total * PLAIN_BYTES > MOST_RECEIVED and total * call('HSTRLEN', PREFIX .. 'body', keys[1]) > MOST_RECEIVED then
      return false
    end
    messages = call('HMGET', PREFIX .. 'body', unpack(keys))
    for i = 1, total do
      if not messages[i] or #messages[i] < TAG_AT then -- another client has changed keys
        return false
      end
    end
    opened = opened or { false, false }
  end
  local taken, size = 0, opened and opened[1] and #opened or 0
  while at < behind do
    local itsVisibility, nonce, upTo = arguments[at + 2] + 0, arguments[at + 4], taken + arguments[at + 1]
    local ends = now + (itsVisibility > 0 and itsVisibility or settings.visibility)
    upTo = upTo < total and upTo or total
    if firstClean == 0 and arguments[at + 6] ~= '' then
      firstClean = 1
    end
    if upTo > taken then
      local delivery = pack('>BI7', sub(arguments[at + 6], 1, 1) == 'r' and RESERVED or 0, ends) .. arguments[at + 3]
      for i = taken + 1, upTo do
        opened[size + 1], opened[size + 2] = keys[i] .. sub(messages[i], TAG_AT, TAG_AT + byte(messages[i], TAG_AT)) .. nonce, delivery
        size = size + 2
      end
      openDue = open > 0 and openDue < ends and openDue or ends
      open, due = open + upTo - taken, ends < due and ends or due
    end
    local answer = pack('>c1i8c1I8I8', 'r', due == NEVER and -1 or due - now, moves, ends, runFirst + taken)
    if upTo > taken then
      answer = answer .. messages[taken + 1]
    end
    if upTo > taken + 1 then
      messages[taken + 1] = answer
      answer = concat(messages, '', taken + 1, upTo)
    end
    reply(answer)
    at, taken, spent = at + 7, upTo, spent + (1 + upTo - taken) / 2 + #answer / 1000
  end
  runFirst, runSize = runFirst + total, runSize - total
  return true
end

function PLAIN.R(now)
  return isBare == 1 and receivePlain(now, NEVER, '0')
end

local function saveOpened()
  if opened then
    write('HSET', META, unpack(opened))
    opened = nil
  end
end

-- The arguments of an ack: 'A', how many receipts there are, and those. Returns where the acks end whose receipts all differ, and the receipts.
local function distinctAcks()
  local arguments, behind, receipts, total, seen = ARGUMENTS, at, {}, 0, {}
  while behind <= last and arguments[behind] == 'A' and total + arguments[behind + 1] <= open do
    local size = arguments[behind + 1] + 0
    for i = 1, size do
      local receipt = arguments[behind + 1 + i]
      if seen[receipt] then
        return behind, receipts, total
      end
      seen[receipt], receipts[total + i] = true, receipt
    end
    behind, total = behind + 2 + size, total + size
  end
  return behind, receipts, total
end

local function acknowledged(key)
  open, acked, spent = open - 1, acked + 1, spent + 0.5
  count(tonumber(key, 16), -1)
  bytes.removing(key)
  return key
end

function PLAIN.A()
  if open == 0 or bytes.stage > 0 then
    return false
  end
  saveOpened()
  if at + 2 == last and ARGUMENTS[at + 1] == '1' then -- a single receipt needs no look before its removal
    if write('HDEL', META, ARGUMENTS[last]) == 0 then
      return false
    end
    write('HDEL', PREFIX .. 'body', acknowledged(sub(ARGUMENTS[last], 1, 12)))
    reply('A1')
    at = last + 1
    return true
  end
  local behind, receipts, total = distinctAcks()
  if total == 0 then
    return false
  end
  local keys = call('HMGET', META, unpack(receipts, 1, total))
  for i = 1, total do
    if not keys[i] then
      return false
    end
  end
  write('HDEL', META, unpack(receipts, 1, total))
  for i = 1, total do
    keys[i] = acknowledged(sub(receipts[i], 1, 12))
  end
  write('HDEL', PREFIX .. 'body', unpack(keys))
  while at < behind do
    local size = ARGUMENTS[at + 1] + 0
    reply(size == 1 and 'A1' or 'A' .. string.rep('1', size))
    at = at + 2 + size
  end
  return true
end

-- Forgets requests. The arguments: 'Z', how many keys there are, and those.
function PLAIN.Z()
  local size = ARGUMENTS[at + 1] + 0
  if size == 0 or size > CHUNK then
    return false
  end
  write('HDEL', PREFIX .. 'requests', unpack(ARGUMENTS, at + 2, at + 1 + size))
  reply('d')
  at, spent = at + 2 + size, spent + size / 4
  return true
end
