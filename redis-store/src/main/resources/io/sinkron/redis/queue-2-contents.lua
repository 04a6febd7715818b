-- The messages, each in one state ('R' ready, 'D' delayed, 'F' in flight), with an index for every question. A ready message is in READY
-- (it may be delivered) or in HELD (its group holds it back): only the first of a group by place is in READY, while none is in flight.

-- Bucket (256 sequences) -> change of how many messages of it are stored: the table `buckets`. They answer which message is the oldest, for little memory.
-- The newest bucket is counted in the queue's state, so that the messages of a short queue come and go without a bucket of their own.

local function count(k, change)
  local bucket = sub(k, 1, 10)
  buckets[bucket] = (buckets[bucket] or 0) + change
end

local function saveBuckets()
  -- The newest bucket may change although no message was counted: later calls place those of a long enqueue.
  local last = floor(sequence / BUCKET)
  if last == newest and not next(buckets) then
    return
  end
  if last ~= newest then
    local bucket = format('%010x', newest)
    buckets[bucket] = (buckets[bucket] or 0) + inNewest
    newest, inNewest = last, 0
  end
  for bucket, change in pairs(buckets) do
    if tonumber(bucket, 16) == newest then
      inNewest = inNewest + change
    elseif change ~= 0 then
      local stored = write('HINCRBY', BUCKETS, bucket, change)
      if stored <= 0 then
        write('HDEL', BUCKETS, bucket)
        write('ZREM', BUCKET_ORDER, bucket)
      elseif stored == change then
        write('ZADD', BUCKET_ORDER, 0, bucket)
      end
    end
  end
  buckets = {}
end

-- The key of the message that was enqueued first, or nil.
local function oldest()
  saveBuckets()
  local bucket = call('ZRANGE', BUCKET_ORDER, 0, 0)[1] or inNewest > 0 and format('%010x', newest)
  for i = 0, bucket and BUCKET - 1 or -1 do
    local k = bucket .. format('%02x', i)
    if call('HEXISTS', BODY, k) == 1 then
      return k
    end
  end
end

-- Names of any length as the start of a member in a set that is ordered by bytes.
local function prefixOf(name)
  return pack('>I4', #name) .. name
end

local function startingWith(key, prefix, ...)
  return call('ZRANGEBYLEX', key, '[' .. prefix, '[' .. prefix .. '\255', ...)
end

local function placeOf(k, priority)
  return text((9 - priority) * PLACE + tonumber(k, 16))
end

-- Group -> how many are in flight, and the key of the one in READY ('' for none): the table `groups`.

local function groupOf(name)
  local group = groups[name]
  if not group then
    local inFlight, offered = match(call('HGET', GROUPS, name) or '0:', '^(%d+):(.*)$')
    group = { inFlight = tonumber(inFlight), offered = offered, isEmpty = false }
    groups[name] = group
  end
  return group
end

local function saveGroups()
  if not next(groups) then
    return
  end
  local empty, others = {}, {}
  for name, group in pairs(groups) do
    if group.isEmpty then
      empty[#empty + 1] = name
    else
      others[#others + 1] = name
      others[#others + 1] = group.inFlight .. ':' .. group.offered
    end
  end
  writeAll('HDEL', GROUPS, empty)
  writeAll('HSET', GROUPS, others)
  groups = {}
end

-- Puts the right one of a group into READY.
local function offer(name)
  if name == '' then
    return
  end
  local group = groupOf(name)
  local head = startingWith(MEMBERS, prefixOf(name), 'LIMIT', 0, 1)[1]
  group.isEmpty = not head
  if not head then
    return
  end
  local k = sub(head, -12)
  local isFree = group.inFlight == 0 and (k == group.offered or call('ZSCORE', HELD, k))
  local offered = isFree and k or ''
  if offered == group.offered then
    return
  end
  if group.offered ~= '' then
    local place = call('ZSCORE', READY, group.offered)
    write('ZREM', READY, group.offered)
    write('ZADD', HELD, place, group.offered)
  end
  if offered ~= '' then
    write('ZREM', HELD, k)
    write('ZADD', READY, placeOf(k, 9 - tonumber(sub(head, -13, -13))), k)
  end
  group.offered = offered
end

-- For a list of groups in which some come again.
local function offerAll(names)
  local isDone = {}
  for i = 1, #names do
    if not isDone[names[i]] then
      isDone[names[i]] = true
      offer(names[i])
    end
  end
end

-- Returns the fields of a message that the indexes need: from its delivery record, or from the message itself if it was never delivered; nil for none.
local function load(k)
  local record = call('HGET', DELIVERIES, k)
  if record then
    local deliveries, failures, priority, expires, claim, group, consumer = unpackStruct(DELIVERY, record)
    return {
      deliveries = deliveries, failures = failures, priority = priority, expires = expires, claim = claim, group = group, consumer = consumer
    }
  end
  local message = weighed(call('HGET', BODY, k))
  if message then
    local priority, _, expires, _, group = unpackStruct(MESSAGE, message)
    return { deliveries = 0, failures = 0, priority = priority, expires = expires, claim = '', group = group, consumer = '' }
  end
end

local function saveDelivery(k, m)
  write('HSET', DELIVERIES, k, pack(
    WIDE_DELIVERY, m.deliveries, m.failures, m.priority, m.expires, #m.claim, m.claim, #m.group, m.group, #m.consumer, m.consumer, SPACE))
end

local function isExpired(m, now)
  return m.expires > 0 and now >= m.expires
end

local function leave(k, m, state)
  if state == 'R' then
    if m.group ~= '' and groupOf(m.group).offered ~= k then
      write('ZREM', HELD, k)
    else
      write('ZREM', READY, k)
      if m.group ~= '' then
        groupOf(m.group).offered = ''
      end
    end
  elseif state == 'D' then
    takeTime(DELAYED, k)
  else
    takeTime(FLIGHT, k)
    if m.group ~= '' then
      local group = groupOf(m.group)
      group.inFlight = max(0, group.inFlight - 1)
    end
    if m.consumer ~= '' then
      write('ZREM', CONSUMERS, prefixOf(m.consumer) .. k)
    end
  end
  if m.expires > 0 and state ~= 'F' then
    takeTime(EXPIRY, k)
  end
end

-- Into READY or DELAYED; the way into FLIGHT is receive.
local function enter(k, m, dueMillis)
  if dueMillis then
    putTime(DELAYED, dueMillis, k)
  else
    write('ZADD', m.group == '' and READY or HELD, placeOf(k, m.priority), k)
  end
  if m.expires > 0 then
    putTime(EXPIRY, m.expires, k)
  end
  offer(m.group)
end

local function remove(k, m, state)
  leave(k, m, state)
  write('HDEL', BODY, k)
  write('HDEL', DELIVERIES, k)
  count(k, -1)
  if m.group ~= '' then
    write('ZREM', MEMBERS, prefixOf(m.group) .. (9 - m.priority) .. k)
    offer(m.group)
  end
end

-- An index names a message that isn't there: another client deleted keys. It must not stop the queue.
local function removeGhost(k)
  for _, key in ipairs({ READY, HELD, DELAYED, FLIGHT, EXPIRY }) do
    takeTime(key, k)
  end
  write('HDEL', DELIVERIES, k)
end

-- Adds keys of two lists of keys and places, up to a limit, by place.
local function mergeByPlace(some, others, limit, keys)
  local a, b = 1, 1
  while #keys < limit and (some[a] or others[b]) do
    if not others[b] or some[a] and tonumber(some[a + 1]) < tonumber(others[b + 1]) then
      keys[#keys + 1] = some[a]
      a = a + 2
    else
      keys[#keys + 1] = others[b]
      b = b + 2
    end
  end
  return keys
end

local function clearContents()
  write('UNLINK', BODY, DELIVERIES, READY, HELD, DELAYED, FLIGHT, EXPIRY, MEMBERS, GROUPS, CONSUMERS, BUCKETS, BUCKET_ORDER)
  buckets, groups, firsts, inNewest = {}, {}, {}, 0
end
