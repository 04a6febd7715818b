-- For a Redis without functions. It refuses what may grow memory once it is full, unless the script has written before. So enqueues ask first, by a command
-- that may not grow memory and changes nothing; then an empty removal opens the way for everything else. It also makes a replica, or a server that can't write
-- to its disk, refuse before anything is done.
local hasNoMemory = false
if ARGV[3] == '1' then
  local asked = redis.pcall('ZADD', sub(KEYS[1], 1, -5) .. 'ready', 'XX', 0, '')
  if type(asked) == 'table' and asked.err then
    hasNoMemory = string.find(asked.err, 'OOM', 1, true) ~= nil
    if not hasNoMemory then
      return redis.error_reply('SINKRON 0 ' .. asked.err)
    end
  end
end
local opened = redis.pcall('HDEL', KEYS[1], '')
if type(opened) == 'table' and opened.err then
  return redis.error_reply('SINKRON 0 ' .. opened.err)
end
return run(KEYS, ARGV, hasNoMemory)
