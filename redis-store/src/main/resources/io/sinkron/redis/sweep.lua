-- One step of a sweep of main memory: looks at some of Redis's keys and unlinks those of a range. ARGV is the cursor, the pattern of what all
-- keys of the range begin with, how many bytes that is, the range's first key, its end, and how many keys to look at. KEYS[1] is the first key:
-- the others aren't known before they are found. KEYS[2] is the hash for all keys.

-- Strings are compared byte for byte: Lua's own comparison goes by the server's locale.
local function isBefore(a, b, from)
  for i = from + 1, math.min(#a, #b) do
    local x, y = string.byte(a, i), string.byte(b, i)
    if x ~= y then
      return x < y
    end
  end
  return #a < #b
end

local function unlink(name)
  local tag = redis.call('HGET', name, 'index')
  local removed = redis.call('UNLINK', name) -- first, because a full Redis lets a script go on once it has written
  leave(string.sub(name, #PREFIX + 1), tag)
  return removed
end

-- A range of one key needs no search.
if ARGV[5] == ARGV[4] .. '\0' then
  return { 'x' .. unlink(KEYS[1]), '0' }
end

local common = tonumber(ARGV[3])
local cursor, names = scanStep(ARGV[1], ARGV[2], ARGV[6])
local removed = 0
for _, key in ipairs(names) do
  if not isBefore(key, ARGV[4], common) and isBefore(key, ARGV[5], common) then
    removed = removed + unlink(key)
  end
end
return { 'x' .. string.format('%.0f', removed), cursor }
