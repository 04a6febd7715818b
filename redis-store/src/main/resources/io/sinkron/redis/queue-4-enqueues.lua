-- How messages come in.

-- The number of enqueued messages between two searches for expired requests. Sweeps search as well.
local PRUNE_EACH = 64

-- The size of a random sample of requests. There is no index of their ages, because most are settled soon.
local DRAWN = 32

local function pruneRequests(now, limit)
  local looked, old = 0, DRAWN
  while looked < limit and old > DRAWN / 4 do
    local drawn, over = call('HRANDFIELD', REQUESTS, min(DRAWN, limit - looked), 'WITHVALUES'), {}
    for i = 1, #drawn, 2 do
      if now - unpackStruct('>i8', drawn[i + 1]) >= DAY then
        over[#over + 1] = drawn[i]
      end
    end
    writeAll('HDEL', REQUESTS, over)
    looked, old = looked + DRAWN, #over
  end
end

-- Forgets dedup ids that are older than a day.
local function pruneDedups(now, limit)
  local over = call('ZRANGEBYSCORE', DEDUP_AGES, '-inf', now - DAY, 'LIMIT', 0, limit)
  writeAll('HDEL', DEDUPS, over)
  writeAll('ZREM', DEDUP_AGES, over)
end

-- A message as it comes: priority, delay, ttl, dedup id ('' for none, else '+' and the id). The rest is stored unchanged: group, content.
local NEW = '>BI8I8I4c0'

-- The most messages of an enqueue that are placed at once. Those of a longer one wait in INCOMING, all of them, and are placed by the next calls, in
-- parts: an enqueue is stored wholly or not at all, and no script takes long. No other operation begins before they are placed.
local MOST_AT_ONCE = 100

-- The enqueue whose messages wait: its time, the retention then, how many of them are delayed (count.lua reads these), and the
-- id tag.
local WAITING = '>I8I8I4'

-- A list that stays empty. Most messages need only two of the lists below.
local NONE = {}

-- Returns the list with two more values.
local function plus(list, score, value)
  if list == NONE then
    return { score, value }
  end
  local size = #list
  list[size + 1], list[size + 2] = score, value
  return list
end

-- Puts stored messages where they belong: keys and messages in turn. Their id tags are one for all, or in a table by key. How many of them are delayed.
local function place(coming, tags, now, retained)
  local bodies, ready, held, delayed, expiring = NONE, NONE, NONE, NONE, NONE
  local members, dedups, ages, grouped = NONE, NONE, NONE, {}
  local hasOneTag = type(tags) == 'string'
  for i = 1, #coming, 2 do
    local k, m = coming[i], coming[i + 1]
    local tag = hasOneTag and tags or tags[k]
    local priority, delay, ttl, dedup, at = unpackStruct(NEW, m)
    local group = unpackStruct('>I4c0', m, at)
    local life = (ttl == 0 or retained ~= 0 and retained < ttl) and retained or ttl
    local expires = life == 0 and 0 or now + life
    bodies = plus(bodies, k, pack('>BI8I8B', priority, now, expires, #tag) .. tag .. sub(m, at))
    count(k, 1)
    if delay > 0 then
      delayed = plus(delayed, now + delay, k)
    elseif group == '' then
      ready = plus(ready, placeOf(k, priority), k)
    else
      held = plus(held, placeOf(k, priority), k)
    end
    if expires > 0 then
      expiring = plus(expiring, expires, k)
    end
    if group ~= '' then
      members = plus(members, '0', prefixOf(group) .. (9 - priority) .. k)
      grouped[#grouped + 1] = group
    end
    if dedup ~= '' then
      dedups = plus(dedups, sub(dedup, 2), pack('>i8', now) .. k .. char(#tag) .. tag)
      ages = plus(ages, text(now), sub(dedup, 2))
    end
    spent = spent + MESSAGE_COST + (group ~= '' and MESSAGE_COST or 0)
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
  local placed, some = 0, FIRST_MESSAGES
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

-- The dedup ids of messages, '' for none, and what was stored for them less than a day ago: key, length of the id tag, id tag.
local function dedupsOf(messages, now)
  local ids, names, stored = {}, {}, {}
  for i = 1, #messages do
    local _, _, _, dedup = unpackStruct(NEW, messages[i])
    ids[i] = dedup
    if dedup ~= '' then
      names[#names + 1] = sub(dedup, 2)
    end
  end
  local entries = readAll(DEDUPS, names)
  for i = 1, #names do
    if entries[i] and now - unpackStruct('>i8', entries[i]) < DAY then
      stored['+' .. names[i]] = sub(entries[i], 9)
    end
  end
  return ids, stored
end

-- Decides on one enqueue, and adds what it stores to the messages that come, and to the requests that are remembered. Its key: '' for none, else '+' and the
-- idempotency key, or '#' and the request's nonce; fingerprint: 8 bytes. The answer's items: whether there before, key, length of the id tag, id tag.
local function enqueue(request, known, coming, tags, now)
  local messages, tag, key = request.messages, request.tag, request.key
  local before = known[key]
  if before and now - unpackStruct('>i8', before) < DAY then
    return sub(before, 9, 16) == request.fingerprint and { 'E', sub(before, 17) } or { 'i' }
  end
  if isFull then
    return { 'o', call('HLEN', BODY) }
  end
  local ids, stored = NONE, NONE
  if request.hasDedups then
    ids, stored = dedupsOf(messages, now)
  end
  local items, idTail, size, behind = {}, char(#tag) .. tag, #coming, sequence
  for i = 1, #messages do
    local id = ids[i] or ''
    local first = id ~= '' and stored[id]
    if first then
      items[i] = '1' .. first
    else
      behind = behind + 1
      local k = format('%012x', behind)
      items[i] = '0' .. k .. idTail
      coming[#coming + 1] = k
      coming[#coming + 1] = messages[i]
      tags[k] = tag
      if id ~= '' then
        stored[id] = k .. idTail
      end
    end
  end
  if maxLength > 0 and behind > sequence and call('HLEN', BODY) + call('HLEN', MOVES) + #coming / 2 > maxLength then
    for i = #coming, size + 1, -1 do
      coming[i] = nil
    end
    return { 'f', maxLength }
  end
  exists, mark, sequence = true, now, behind
  local answer = table.concat(items)
  if key ~= '' then
    local since = sub(key, 1, 1) == '#' and now + HOUR - DAY or now -- of a nonce's day all but an hour is over already
    known[key] = pack('>i8', since) .. request.fingerprint .. answer .. MORE_SPACE
    request.isNew = true
  end
  return { 'E', answer }
end

-- Does enqueues that follow each other: their messages are written together. One that has dedup ids, or more messages than are placed at once, is alone.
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
  spent = spent + #coming / 2
  if requests[1].hasDedups and not isFull then
    pruneDedups(now, max(SWEEP, #requests[1].messages))
  end
  if #coming <= 2 * MOST_AT_ONCE then
    place(coming, tags, now, retention)
  else
    local waiting, delayed = {}, 0
    for i = #coming, 1, -2 do -- they are taken from the end
      waiting[#waiting + 1] = coming[i]
      waiting[#waiting + 1] = coming[i - 1]
      local _, delay = unpackStruct(NEW, coming[i])
      delayed = delayed + (delay > 0 and 1 or 0)
    end
    writeAll('RPUSH', INCOMING, waiting)
    incoming, hasChanged = pack(WAITING, now, retention, delayed) .. requests[1].tag, true
  end
  local remembered = {}
  for i = 1, #requests do
    local request = requests[i]
    if request.isNew then
      local size = #remembered
      remembered[size + 1], remembered[size + 2] = request.key, known[request.key]
    end
  end
  if #remembered > 0 and floor(sequence / PRUNE_EACH) > floor(before / PRUNE_EACH) then
    pruneRequests(now, SWEEP)
  end
  writeAll('HSET', REQUESTS, remembered)
  return unpack(answers)
end

-- Forgets requests by their names there.
local function settle(names)
  writeAll('HDEL', REQUESTS, names)
  return { 'd' }
end

READ.S = function()
  local v, d, l, r, q = number(), number(), number(), number(), argument()
  return function(now)
    exists, hasChanged, mark = true, true, now
    visibility, maxDeliveries, maxLength, retention, deadLetter = v, d, l, r, q
    graveyard = q ~= '' and q or graveyard
    return { 's' }
  end
end

READ.E = function()
  local requests, total, hasMore = {}, 0, true
  while hasMore do
    local tag, key, fingerprint, hasDedups, messages = argument(), argument(), argument(), argument() == '1', list()
    requests[#requests + 1] = { tag = tag, key = key, fingerprint = fingerprint, hasDedups = hasDedups, messages = messages }
    total = total + #messages
    hasMore = not hasDedups and at < last and ARGUMENTS[at] == 'E' and ARGUMENTS[at + 4] == '0' and total + ARGUMENTS[at + 5] <= MOST_AT_ONCE
    at = hasMore and at + 1 or at
  end
  return function(now) return enqueueAll(requests, now) end, #requests
end

READ.Z = function()
  local names = list()
  return function() return settle(names) end
end

-- For what is done before any operation: placing what is incoming.
READ.I = function()
  return function()
    return { 'd' }
  end
end
