-- A write that leaves nothing, and passes in a full Redis. It is replicated, so a wait behind it covers all that Redis has done before. KEYS[1] is a hash.
redis.call('HDEL', KEYS[1], '')
redis.call('HSET', KEYS[1], '', '')
redis.call('HDEL', KEYS[1], '')
return {}
