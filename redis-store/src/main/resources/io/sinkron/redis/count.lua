-- The numbers of one queue, whoever owns it, for lists of many: queue-6-upkeep.lua has the same under the owner's claim. KEYS are the queue's meta,
-- ready, held, delayed, flight, moves, bucket-order, body and incoming; ARGV is the clock, '' for Redis' own. Changes nothing.

local call = redis.call
local meta = call('HMGET', KEYS[1], 'epoch', 'state', 'settings', 'window', 'bytes', 'order')
if not meta[3] then
  return { 'u' }
end
local paused, dead, visibility, maxDeliveries, maxLength, retention, deadLetter, _, incoming = struct.unpack('>BI8I8I8I8I8I4c0I4c0I4c0', meta[3])

-- Messages of a long enqueue that aren't in their places yet: how many of them will be ready and delayed, and since when they are here.
local coming, postponed, since = 0, 0, nil
if incoming ~= '' then
  local time, _, delayed = struct.unpack('>I8I8I4', incoming)
  coming, postponed, since = call('LLEN', KEYS[9]) / 2 - delayed, delayed, time
end

-- The oldest message is in the first bucket, or in the newest one; its time stands behind the first byte of what is stored.
local mark, sequence, acked, inNewest, _, runSize, open = struct.unpack('>I8I8I8i4I8I4I2', meta[2] .. string.rep('\0', 18))
local bucket = call('ZRANGE', KEYS[7], 0, 0)[1] or inNewest > 0 and string.format('%010x', math.floor(sequence / 256))
for i = 0, bucket and 255 or -1 do
  local message = call('HGET', KEYS[8], bucket .. string.format('%02x', i))
  if message then
    since = struct.unpack('>I8', message, 2)
    break
  end
end

local age = 0
if since then
  local clock = tonumber(ARGV[1])
  if not clock then
    local time = call('TIME')
    clock = time[1] * 1000 + math.floor(time[2] / 1000)
  end
  age = math.max(clock, mark) - since
end

local enqueued = sequence - (meta[6] and struct.unpack('>I8', meta[6]) or 0) -- the other sequences were taken as turns
local leaving = call('HLEN', KEYS[6])
return {
  'T', call('ZCARD', KEYS[2]) + call('ZCARD', KEYS[3]) + runSize + coming, call('ZCARD', KEYS[4]) + postponed + leaving, leaving,
  call('ZCARD', KEYS[5]) + open, dead, enqueued, acked, age, paused, visibility, maxDeliveries, maxLength, retention, deadLetter,
  meta[4] and struct.unpack('>I8', meta[4]) or 86400000, meta[5] and struct.unpack('>I8', meta[5]) or 0, meta[1] or '0'
}
