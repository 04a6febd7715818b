-- Does the operations of a call. The result is one list. For each queue it has a number and so many replies, one for each operation that was done; -1 if the
-- queue's turn did not come; a text if it had an error. A reply is a text that begins with a letter, or a list that begins with one.

local clock     -- the store's time in ms
local indexed   -- what defineIndexed() returns, once an operation has needed it
local isIndexed -- whether an operation of this queue has

-- Whether the next operation is an enqueue whose messages the rest of the budget can't index.
local function isTooMuch()
  local code = ARGUMENTS[at]
  return (code == 'E' or code == 'L') and spent + 3 * ARGUMENTS[at + 5] > budget
end

-- Does the first operation, and further ones while the budget lasts. The last one may be unfinished.
local function operateAll()
  local before = replied
  while at <= last and (replied == before or spent < budget) do
    local now = exists and mark > clock and mark or clock
    local plain = exists and epoch == myEpoch and incoming == '' and PLAIN[ARGUMENTS[at]]
    if plain and plain(now) then
      mark = now
    elseif replied > before and isTooMuch() then
      return
    else
      if not isIndexed then
        indexed, isIndexed = indexed or defineIndexed(), true
        indexed.begin()
      end
      if not indexed.operate(now) then
        return
      end
    end
  end
end

-- The counts that indexes rest on are written even if an operation failed half-way, because another client had put garbage into a key.
local function save()
  if isIndexed then
    indexed.save()
  end
  saveBuckets()
  saveMeta()
end

local function messageOf(problem)
  return type(problem) == 'table' and problem.err or tostring(problem)
end

-- Does one queue's operations. Returns an error text, or nothing.
local function serve()
  wrote, isIndexed = false, false
  local isBegun, problem = pcall(begin)
  if not isBegun or problem then
    return 'SINKRON 0 ' .. messageOf(problem)
  end
  local isDone, failure = pcall(operateAll)
  local isSaved, unsaved = pcall(save)
  if not (isDone and isSaved) then
    return 'SINKRON ' .. (wrote and '1 ' or '0 ') .. messageOf(isDone and unsaved or failure)
  end
end

-- hasNoMemory: whether Redis can't take more messages. Then enqueues other than moves are refused, and everything else is done: it needs little room or makes some.
local function run(keys, arguments, hasNoMemory)
  local all = {}
  ARGUMENTS, isFull, replies, replied = arguments, hasNoMemory, all, 0
  budget, spent = tonumber(arguments[2]), 0
  clock = tonumber(arguments[1])
  if not clock then
    local time = redisCall('TIME')
    clock = time[1] * 1000 + floor(time[2] / 1000)
  end
  local queues = tonumber(arguments[4])
  FENCE, level, last = keys[queues + 1], tonumber(arguments[5]), 5
  for i = 1, queues do
    META, myEpoch, me, at, last = keys[i], arguments[last + 1], arguments[last + 2], last + 4, last + 3 + arguments[last + 3]
    reply(-1)
    if i == 1 or spent < budget then
      local head = replied
      local problem = serve()
      while problem and replied > head do
        all[replied], replied = nil, replied - 1
      end
      all[head] = problem or replied - head
    end
  end
  ARGUMENTS, replies = nil, nil
  return all
end
