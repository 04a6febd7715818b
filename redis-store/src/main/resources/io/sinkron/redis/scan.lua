-- A scan of Redis's keys in several steps. Each server orders its keys in its own way, so a cursor means nothing after a fail-over, a restart or the move of a
-- slot. A cursor therefore names its server, and another server begins again.

-- Returns the server's id; an empty text if the user may not ask for it.
local function serverId()
  local info = redis.pcall('INFO', 'server')
  return type(info) == 'string' and string.match(info, 'run_id:(%x+)') or ''
end

-- Returns the next cursor and some names. The cursor is '0' at the beginning and at the end.
local function scanStep(cursor, pattern, count)
  local server = serverId()
  local place, of = string.match(cursor, '^(%d+) (%x*)$')
  local page = redis.call('SCAN', of == server and place or '0', 'MATCH', pattern, 'COUNT', count)
  return page[1] == '0' and '0' or page[1] .. ' ' .. server, page[2]
end
