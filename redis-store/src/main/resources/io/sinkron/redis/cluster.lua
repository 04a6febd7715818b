-- KEYS[1] says whose the keys with this prefix are: the cluster's id, their format, and a random number from when Redis had none of them. ARGV is the
-- cluster that asks, the format that it writes, and a number for the case that there are no keys yet. Answers with what is said from now on.

redis.call('PERSIST', KEYS[1]) -- a write that changes nothing: a replica refuses it, and a full Redis lets the next one pass
local owner = redis.call('GET', KEYS[1])
if not owner or owner == ARGV[1] .. ' ' .. ARGV[2] then -- the second one is what an operator writes
  owner = ARGV[1] .. ' ' .. ARGV[2] .. ' ' .. ARGV[3]
  redis.call('SET', KEYS[1], owner)
elseif string.find(owner, ARGV[1] .. ' 2 ', 1, true) == 1 then -- format 3 adds to format 2, whose readers would overlook plain messages
  owner = ARGV[1] .. ' ' .. ARGV[2] .. string.sub(owner, #ARGV[1] + 3)
  redis.call('SET', KEYS[1], owner)
end
return { owner }
