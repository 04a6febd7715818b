-- Names some keys: those that SCAN meets in one step. ARGV is the cursor, the pattern of the keys, and how many to look at.
return { scanStep(ARGV[1], ARGV[2], ARGV[3]) }
