-- How messages come in.

-- The ids of moved messages live for a day whatever the queue's window is. From feature level 2 on, their times in DEDUP_AGES are later by this much.
local MOVED = 4503599627370496 -- 2^52

local function isMoveId(id)
  return match(id, '^move:[0-9a-z]+%-[0-9a-z]+%-[0-9a-f]+$')
end

-- Returns the time up to which the dedup ids of senders are forgotten.
local function forgottenThrough(now)
  return max(dedup.forgotten, now - dedup.window)
end

local function pruneAges(from, through, limit)
  local over = call('ZRANGEBYSCORE', DEDUP_AGES, from, through, 'LIMIT', 0, limit)
  writeAll('HDEL', DEDUPS, over)
  writeAll('ZREM', DEDUP_AGES, over)
end

-- Forgets dedup ids whose time is over.
local function pruneDedups(now, limit)
  pruneAges('-inf', text(forgottenThrough(now)), limit)
  pruneAges(text(MOVED), text(MOVED + now - DAY), limit)
end

-- A message as it comes: priority, delay, ttl, dedup id ('' for none, else '+' and the id). The rest is stored unchanged: group, content.
local NEW = '>BI8I8I4c0'

-- An enqueue is stored wholly or not at all, and no script takes long. So a long one comes in parts, whose messages gather in INCOMING and don't count until the
-- last part. Then the next calls place them, and no other operation begins before. The record of an enqueue whose messages wait to be placed has its time,
-- the retention then, how many of them are delayed (count.lua reads these), and the id tag.
local WAITING = '>I8I8I4'

-- Returns the list with two more values. Most of the lists below stay NONE.
local function plus(list, score, value)
  if list == NONE then
    return { score, value }
  end
  local size = #list
  list[size + 1], list[size + 2] = score, value
  return list
end

-- Puts stored messages where they belong: keys and messages in turn. Their id tags are one for all, or in a table by key. How many of them are delayed.
-- `turn` is for a single version that takes the turn of the one that it replaces.
local function place(coming, tags, now, retained, turn)
  local bodies, ready, held, delayed, expiring = NONE, NONE, NONE, NONE, NONE
  local members, dedups, ages, grouped = NONE, NONE, NONE, {}
  local hasOneTag = type(tags) == 'string'
  for i = 1, #coming, 2 do
    local k, m = coming[i], coming[i + 1]
    local tag = hasOneTag and tags or tags[k]
    local priority, delay, ttl, dedupId, at = unpackStruct(NEW, m)
    local group = unpackStruct('>I4c0', m, at)
    local life = (ttl == 0 or retained ~= 0 and retained < ttl) and retained or ttl
    local expires = life == 0 and 0 or now + life
    bodies = plus(bodies, k, pack('>BI8I8B', priority, now, expires, #tag) .. tag .. sub(m, at))
    bytes.add(#bodies[#bodies], 1)
    local number = tonumber(k, 16)
    count(number, 1)
    if turn then
      saveDelivery(k, { deliveries = 0, failures = 0, priority = priority, expires = expires, claim = '', group = group, consumer = '', turn = turn })
    end
    if delay > 0 then
      delayed = plus(delayed, now + delay, k)
    elseif group == '' and priority == PLAIN_PRIORITY and expires == 0 and #m <= PLAIN_BYTES and fitsRun(number, 1) then
      extendRun(number, 1)
    elseif group == '' then
      ready = plus(ready, placeOf(k, priority), k)
    else
      held = plus(held, placeOf(k, priority, turn), k)
    end
    if expires > 0 then
      expiring = plus(expiring, expires, k)
    end
    if group ~= '' then
      members = plus(members, '0', prefixOf(group) .. (9 - priority) .. k)
      grouped[#grouped + 1] = group
    end
    if dedupId ~= '' then
      dedups = plus(dedups, sub(dedupId, 2), pack('>i8', now) .. k .. char(#tag) .. tag)
      ages = plus(ages, text(level >= 2 and isMoveId(sub(dedupId, 2)) and MOVED + now or now), sub(dedupId, 2))
    end
    spent = spent + MESSAGE_COST + (group ~= '' and MESSAGE_COST or 0) + #m / 500 -- read and written
  end
  writeAll('HSET', BODY, bodies)
  writeAll('ZADD', READY, ready)
  writeAll('ZADD', HELD, held)
  writeAll('ZADD', MEMBERS, members)
  writeAll('HSET', DEDUPS, dedups)
  writeAll('ZADD', DEDUP_AGES, ages)
  putTimes(DELAYED, delayed)
  putTimes(EXPIRY, expiring)
  offerAll(grouped)
  return #delayed / 2
end

-- Places messages that wait in INCOMING, as many as the budget allows; whether none is left, and something of the budget.
local function placeIncoming()
  local now, retained, delayed, at = unpackStruct(WAITING, incoming)
  local tag = sub(incoming, at)
  local placed, some = 0, 1
  while incoming ~= '' do
    if isSpent(placed) then
      return false
    end
    local before = spent
    local coming = write('RPOP', INCOMING, 2 * min(some, CHUNK / 2)) or {}
    delayed = delayed - place(coming, tag, now, retained)
    placed = placed + #coming / 2
    hasChanged = true
    incoming = #coming < 2 * min(some, CHUNK / 2) and '' or pack(WAITING, now, retained, delayed) .. tag
    some = affordable(max(1, #coming / 2), before)
  end
  return placed == 0 or spent < budget / 2
end

-- The dedup ids of a request's messages, '' for none, and what was stored for them within their window, or is in the hash `staged`: key, length of the id
-- tag, id tag.
local function dedupsOf(request, now, staged)
  if not request.hasDedups then
    return NONE, NONE
  end
  local messages = request.messages
  pruneDedups(mark, 2 * #messages) -- not by `now`, which doesn't become the queue's time if the request is refused
  local ids, names, stored = {}, {}, {}
  for i = 1, #messages do
    local _, _, _, dedupId = unpackStruct(NEW, messages[i])
    ids[i] = dedupId
    if dedupId ~= '' then
      names[#names + 1] = sub(dedupId, 2)
    end
  end
  local entries = readAll(DEDUPS, names)
  for i = 1, #names do
    if entries[i] and unpackStruct('>i8', entries[i]) > (isMoveId(names[i]) and now - DAY or forgottenThrough(now)) then
      stored['+' .. names[i]] = sub(entries[i], 9)
    end
  end
  entries = staged and readAll(staged, ids) or NONE
  for i = 1, #entries do
    stored[ids[i]] = entries[i] or stored[ids[i]]
  end
  return ids, stored
end

local function outOfMemory()
  return { 'o', exists and 1 or 0 }
end

-- A request has a tag, messages, what its kind says of them, a fingerprint of 8 bytes, and a key: '' for none, else as memoryOf() has it.
-- Returns the reply to one that isn't stored whatever its messages are. `memory` is what REQUESTS has for its key.
local function decided(request, memory, now)
  if memory and now - unpackStruct('>i8', memory) < DAY then
    return sub(memory, 9, 16) == request.fingerprint and 'E' .. sub(memory, 17) or 'i'
  end
  -- The source of a move frees as much, and a version may. An exchange of copies lets consumers drain a topic.
  return isFull and not (request.isMove or request.isExchange or request.isLatest) and outOfMemory()
end

-- Gives a request's new messages the sequences behind one, and adds their keys and themselves to `coming`. `ids` and `stored` are from dedupsOf().
-- Returns the last sequence and the answer's items: whether there before, key, length of the id tag, id tag.
local function numbered(request, ids, stored, behind, coming)
  local items, idTail = {}, char(#request.tag) .. request.tag
  for i = 1, #request.messages do
    local id = ids[i] or ''
    local first = id ~= '' and stored[id]
    if first then
      items[i] = '1' .. first
    else
      behind = behind + 1
      local k = format('%012x', behind)
      items[i] = '0' .. k .. idTail
      coming[#coming + 1] = k
      coming[#coming + 1] = request.messages[i]
      if id ~= '' then
        stored[id] = k .. idTail
      end
    end
  end
  spent = spent + #items
  return behind, table.concat(items)
end

-- Returns how much a message will count once it is stored.
local function countedOf(message, tag)
  local _, _, _, _, rest = unpackStruct(NEW, message)
  return bytes.of(18 + #tag + #message - rest + 1) -- place() writes 18 bytes and the tag before the rest
end

-- Returns how much messages will count once they are stored, 0 without a bound: keys and messages in turn.
local function bytesOf(coming, tag)
  local sum = 0
  for i = 2, bytes.most > 0 and #coming or 0, 2 do
    sum = sum + countedOf(coming[i], tag)
  end
  return sum
end

-- Returns the refusal of so many more messages and bytes; false if they fit. `earlierBytes` of those belong to other requests.
local function refusalOf(request, more, moreBytes, earlierBytes)
  local isTooLarge = order.isSet and bytes.most > 0 and moreBytes - (earlierBytes or 0) > bytes.most
  local most = isTooLarge and 0 or settings.maxLength
  if more > 0 and most > 0 and call('HLEN', BODY) + (request.isExchange and 0 or call('HLEN', MOVES)) + more > most then
    return { 'f', most }
  end
  local used = bytes.used - (request.isExchange and bytes.leaving or 0)
  return moreBytes > 0 and bytes.most > 0 and used + moreBytes > bytes.most and { 'b', bytes.most }
end

-- Whether a ticket is higher than another. Each has an epoch, a series, a number and a step, of 8 bytes with the high one first.
local function isAbove(ticket, other)
  for i = 1, #ticket do
    if byte(ticket, i) ~= byte(other, i) then
      local isOtherSeries = i > 8 and i <= 16
      return not isOtherSeries and byte(ticket, i) > byte(other, i)
    end
  end
  return false
end

-- Makes a request's message the latest version of its group, and removes the version that isn't in flight. `coming` has only its key and itself, and
-- is emptied if the group has a version with a higher ticket. Sets `request.turn` if the message takes the turn of the removed version.
-- Returns the refusal instead if the message doesn't fit even then. The second result is whether the group has a message that is no version.
local function replaceVersion(request, coming)
  local k, message = coming[1], coming[2]
  local group = unpackStruct('>I4c0', message, select(5, unpackStruct(NEW, message)))
  local versions = startingWith(MEMBERS, versionsOf(group))
  for i = 1, #versions do
    if isAbove(call('HGET', GROUPS, '*' .. sub(versions[i], -12)) or '', request.ticket) then
      coming[1], coming[2] = nil, nil
      return false, false
    end
  end
  local old = versions[1] and sub(versions[#versions], -12) -- an earlier one is in flight
  local m = old and not call('ZSCORE', FLIGHT, old) and load(old)
  local moreBytes = countedOf(message, request.tag) - (m and bytes.of(call('HSTRLEN', BODY, old)) or 0)
  local refusal = isFull and moreBytes > 0 and outOfMemory() or refusalOf(request, m and 0 or 1, moreBytes)
  if refusal then
    return refusal
  end
  local first = '[' .. prefixOf(group)
  local followsPlain = #call('ZRANGEBYLEX', MEMBERS, first, first .. '\255', 'LIMIT', 0, #versions + 1) > #versions
  if m then
    remove(old, m, call('ZSCORE', DELAYED, old) and 'D' or 'R')
    if level >= 5 and m.deliveries == 0 and not m.isMarked and m.turn ~= NO_TURN then
      request.turn = m.turn or tonumber(old, 16)
    end
  end
  write('ZADD', MEMBERS, 0, versionsOf(group) .. k)
  write('HSET', GROUPS, '*' .. k, request.ticket)
  return false, followsPlain
end

-- Decides on one enqueue, and adds what it stores to the messages that come, and to the requests that are remembered.
local function enqueue(request, known, coming, tags, now)
  local refusal = decided(request, known[request.key], now)
  if refusal then
    return refusal
  end
  local size, earlierBytes, ids, stored = #coming, bytesOf(coming, request.tag), dedupsOf(request, now)
  local behind, items = numbered(request, ids, stored, sequence, coming)
  if request.isLatest then
    local followsPlain
    refusal, followsPlain = replaceVersion(request, coming)
    items = followsPlain and '2' .. sub(items, 2) or items
  else
    refusal = behind > sequence and refusalOf(request, #coming / 2, bytesOf(coming, request.tag), earlierBytes)
  end
  if refusal then
    for i = #coming, size + 1, -1 do
      coming[i] = nil
    end
    return refusal
  end
  for i = size + 1, #coming, 2 do
    tags[coming[i]] = request.tag
  end
  exists, mark, sequence = true, now, behind
  if request.key ~= '' then
    known[request.key], request.isNew = memoryOf(request.key, request.fingerprint, items, now), true
  end
  return 'E' .. items
end

-- Does enqueues that follow each other: their messages are written together. Only those that MERGES names come together.
local function enqueueAll(requests, now)
  local keys, known, answers, coming, tags, before = {}, {}, {}, {}, {}, sequence
  for i = 1, #requests do
    if requests[i].key ~= '' then
      keys[#keys + 1] = requests[i].key
    end
  end
  local entries = readAll(REQUESTS, keys)
  for i = 1, #keys do
    known[keys[i]] = entries[i]
  end
  for i = 1, #requests do
    answers[i] = enqueue(requests[i], known, coming, tags, now)
  end
  place(coming, tags, now, settings.retention, requests[1].turn)
  local remembered = {}
  for i = 1, #requests do
    local request = requests[i]
    if request.isNew then
      local size = #remembered
      remembered[size + 1], remembered[size + 2] = request.key, known[request.key]
    end
  end
  if #remembered > 0 then
    spent = spent + #remembered / 4
    remember(remembered, before, now)
  end
  return unpack(answers)
end

-- STAGED has the dedup ids of the parts so far, and 'parts': how many messages they had, the queue's sequence, how many messages are new, how many of
-- those are delayed, the id tag, the answer's items. With a bound of bytes, 'bytes' has those of the new messages.
local PARTS = '>I4I8I4I4Bc0'

-- Returns how many messages of the earlier parts are new, how many of those are delayed, and the items.
local function earlierParts(request, offset)
  if offset == 0 then
    return 0, 0, ''
  end
  local parts = weighed(call('HGET', STAGED, 'parts'))
  if parts then
    local size, itsSequence, fresh, delayed, tag, itemsAt = unpackStruct(PARTS, parts)
    if size == offset and itsSequence == sequence and tag == request.tag and call('LLEN', INCOMING) == 2 * fresh then
      return fresh, delayed, sub(parts, itemsAt)
    end
  end
  error('Redis has lost the first parts of a long enqueue', 0)
end

-- Takes the messages of a long enqueue from an offset on. Unless they are the last ones, the reply says where to go on.
local function enqueuePart(request, offset, isLast, now)
  local refusal = decided(request, offset == 0 and request.key ~= '' and weighed(call('HGET', REQUESTS, request.key)), now)
  if refusal or offset == 0 then
    write('UNLINK', INCOMING, STAGED)
  end
  if refusal then
    return refusal
  end
  local fresh, delayed, earlier = earlierParts(request, offset)
  local ids, stored = dedupsOf(request, now, STAGED)
  local coming, staged = {}, {}
  local behind, items = numbered(request, ids, stored, sequence + fresh, coming)
  for i = 2, #coming, 2 do
    local _, delay, _, dedupId = unpackStruct(NEW, coming[i])
    delayed = delayed + (delay > 0 and 1 or 0)
    if dedupId ~= '' then
      staged[#staged + 1], staged[#staged + 2] = dedupId, stored[dedupId]
    end
  end
  writeAll('LPUSH', INCOMING, coming)
  fresh, items, offset = behind - sequence, earlier .. items, offset + #request.messages
  local freshBytes = bytes.most > 0 and write('HINCRBY', STAGED, 'bytes', text(bytesOf(coming, request.tag))) or 0
  if not isLast then
    staged[#staged + 1], staged[#staged + 2] = 'parts', pack(PARTS, offset, sequence, fresh, delayed, #request.tag, request.tag) .. items
    writeAll('HSET', STAGED, staged)
    write('PEXPIRE', STAGED, HOUR) -- the caller may never go on
    write('PEXPIRE', INCOMING, HOUR)
    return { 'L', offset }
  end
  write('UNLINK', STAGED)
  refusal = fresh > 0 and refusalOf(request, fresh, freshBytes)
  if refusal then
    write('UNLINK', INCOMING)
    return refusal
  end
  exists, mark, sequence = true, now, behind
  if fresh > 0 then
    write('PERSIST', INCOMING)
    incoming, hasChanged = pack(WAITING, now, settings.retention, delayed) .. request.tag, true
  end
  if request.key ~= '' then
    remember({ request.key, memoryOf(request.key, request.fingerprint, items, now) }, behind - fresh, now)
  end
  return 'E' .. items
end

-- Forgets requests by their names there.
local function settle(names)
  writeAll('HDEL', REQUESTS, names)
  return 'd'
end

READ.S = function()
  local v, d, l, r, q, window, most = number(), number(), number(), number(), argument(), number(), number()
  local isOnlyIfAbsent = argument() == '1'
  return function(now)
    if exists and isOnlyIfAbsent then
      mark = now
      return 'd'
    end
    dedup.configure(window, now)
    local wasBounded = bytes.most > 0
    bytes.most = most
    if most == 0 or not wasBounded then
      bytes.countAnew(1)
    end
    exists, hasChanged, mark = true, true, now
    settings.visibility, settings.maxDeliveries, settings.maxLength, settings.retention, settings.deadLetter = v, d, l, r, q
    settings.graveyard = q ~= '' and q or settings.graveyard
    return 's'
  end
end

-- The most messages of consecutive enqueues that are done together.
local MERGED = 40

-- The kinds of those enqueues.
local MERGES = { [''] = true, p = true }

local function readRequest()
  local tag, key, fingerprint, kind, messages = argument(), argument(), argument(), argument(), list()
  if kind == 'p' then
    local start = pack(NEW, PLAIN_PRIORITY, 0, 0, 0, '')
    for i = 1, #messages do
      messages[i] = start .. sub(messages[i], #tag + 2)
    end
  end
  local first, second = sub(kind, 1, 1), sub(kind, -1)
  if second == 'l' or second == 'x' then
    level = max(level, 4) -- the sender knows of that level, even if the queue's owner doesn't yet
  end
  return {
    tag = tag, key = key, fingerprint = fingerprint, messages = messages, merges = MERGES[kind], ticket = second == 'l' and argument(),
    hasDedups = first == 'd' or first == 'm', isMove = first == 'm', isLatest = second == 'l', isExchange = second == 'x'
  }
end

READ.E = function()
  local requests, total, hasMore = {}, 0, true
  while hasMore do
    local request = readRequest()
    requests[#requests + 1], total = request, total + #request.messages
    hasMore = request.merges and at < last and ARGUMENTS[at] == 'E' and MERGES[ARGUMENTS[at + 4]] and total + ARGUMENTS[at + 5] <= MERGED
    at = hasMore and at + 1 or at
  end
  return function(now) return enqueueAll(requests, now) end, #requests
end

READ.L = function()
  local request, offset, isLast = readRequest(), number(), argument() == '1'
  return function(now) return enqueuePart(request, offset, isLast, now) end
end

READ.Z = function()
  local names = list()
  return function() return settle(names) end
end

-- Forgets dedup ids, except those of moved messages.
READ.f = function()
  local ids = {}
  for _, id in ipairs(list()) do
    ids[#ids + 1] = not isMoveId(id) and id or nil
  end
  return function()
    writeAll('HDEL', DEDUPS, ids)
    writeAll('ZREM', DEDUP_AGES, ids)
    return 'd'
  end
end

-- For what is done before any operation: placing what is incoming.
READ.I = function()
  return function()
    return 'd'
  end
end
