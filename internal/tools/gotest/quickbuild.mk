QUICK_FLAG = -gcflags=example.com/redislock/...=-N -l -dwarf=false
