-- Does the operations of a call: for each queue an array of replies, one for each operation that was done, each an array that begins with a letter; 0 for a queue
-- whose turn did not come; a text for one that had an error.

local function claim()
  if tonumber(myEpoch) < tonumber(epoch) then
    return { 'e', epoch }
  end
  epoch = myEpoch
  return { 'c' }
end

-- Returns the same reply for each of the operations that were read together; `times` is nil for a single one.
local function repeated(reply, times)
  local replies = {}
  for i = 1, times or 1 do
    replies[i] = reply
  end
  return unpack(replies)
end

local isUnfinished -- whether an operation couldn't even begin

-- Does the next operation, or the next few; their replies.
local function operate()
  local code = argument()
  if code == 'C' then
    return claim()
  end
  local act, times = READ[code]()
  if myEpoch ~= epoch then
    return repeated({ 'e', epoch }, times)
  end
  local now = exists and max(mark, clock) or clock
  if incoming ~= '' and not placeIncoming() then
    isUnfinished = true
    return
  end
  if code == 'E' or code == 'S' then
    return act(now)
  end
  if not exists then
    return repeated(code == 'R' and { 'R', -1, '0', 0, {}, -1 } or { 'u' }, times)
  end
  if not READS[code] then
    mark = now
  end
  return act(now)
end

-- Whether the next operation belongs to another call: the budget is spent (the last one may be unfinished), or won't do for its messages.
local function isEnough()
  return spent >= budget or ARGUMENTS[at] == 'E' and spent + 5 * min(MOST_AT_ONCE, ARGUMENTS[at + 5]) > budget
end

local replies

local function append(reply, ...)
  if reply then
    replies[#replies + 1] = reply
    return append(...)
  end
end

local function operateAll()
  while at <= last and not isUnfinished and (#replies == 0 or not isEnough()) do
    append(operate())
  end
end

-- The counts that indexes rest on are written even if an operation failed half-way, because another client had put garbage into a key.
local function save()
  saveGroups()
  saveBuckets()
  saveMeta()
end

local function messageOf(problem)
  return type(problem) == 'table' and problem.err or tostring(problem)
end

-- Does one queue's operations.
local function serve(meta)
  local itsEpoch, itsName = argument(), argument()
  at = at + 1
  replies, isUnfinished = {}, false
  local isBegun, problem = pcall(begin, meta, itsEpoch, itsName)
  if not isBegun or problem then
    return 'SINKRON 0 ' .. messageOf(problem)
  end
  local isDone, failure = pcall(operateAll)
  local isSaved, unsaved = pcall(save)
  if isDone and isSaved then
    return replies
  end
  return 'SINKRON ' .. (wrote and '1 ' or '0 ') .. messageOf(isDone and unsaved or failure)
end

-- hasNoMemory: whether Redis can't take more messages. Then enqueues are refused, and everything else is done: it needs little room or makes some.
local function run(keys, arguments, hasNoMemory)
  ARGUMENTS, isFull = arguments, hasNoMemory
  budget, spent = tonumber(arguments[2]), 0
  clock = tonumber(arguments[1])
  if not clock then
    local time = redisCall('TIME')
    clock = time[1] * 1000 + floor(time[2] / 1000)
  end
  at = 5
  local all = {}
  for i = 1, tonumber(arguments[4]) do
    last = at + 2 + arguments[at + 2]
    local behind = last + 1
    all[i] = (i == 1 or spent < budget) and serve(keys[i]) or 0
    at = behind
  end
  ARGUMENTS, replies = nil, nil
  return all
end
