package exercise

// mistake is a plausible wrong solution, written as edits to the reference solution.
type mistake struct {
	name     string
	violates string // the requirement that the judge must name
	edits    []edit
}

// edit replaces text that occurs exactly once.
type edit struct{ old, new string }

const tokenCheck = "if redis.call('GET', KEYS[1]) ~= ARGV[1] then return 0 end"

const tokenCheckInGo = `
	holder, err := rdb.Get(ctx, key).Result()
	if err != nil && err != redis.Nil { return false, err }
	if holder != token { return false, nil }
`

var mistakes = map[string][]mistake{
	"01": {
		{"EXISTS then SET", "Only one of two concurrent clients acquires the lock", []edit{
			{
				`acquired, err = rdb.Do(ctx, "SETNX", key, "locked").Bool()`,
				"acquired = rdb.Exists(ctx, key).Val() == 0",
			},
			{"rdb.PExpire(ctx, key, ttl)", "rdb.Set(ctx, key, 1, ttl)"},
		}},
		{"TTL in whole seconds", "Acquire creates a key that expires after ttl", []edit{
			{"PExpire", "Expire"},
		}},
		{"failed attempt sets the TTL", "Acquire leaves a busy lock unchanged", []edit{
			{"return false, err", "rdb.PExpire(ctx, key, ttl); return false, err"},
		}},
		{"PEXPIRE error ignored", "Acquire returns Redis errors", []edit{
			{"return err == nil, err", "return true, nil"},
		}},
		{"wrong key deleted", "Release frees the lock", []edit{
			{"Del(ctx, key)", `Del(ctx, "lock:"+key)`},
		}},
	},
	"02": {
		{"SET then PEXPIRE", "A crash never leaves a key without a TTL", []edit{
			{
				`, "PX", ttl.Milliseconds()).Err()`,
				").Err(); if err == nil { err = rdb.PExpire(ctx, key, ttl).Err() }",
			},
		}},
		{"no NX", "Acquire leaves a busy lock unchanged", []edit{
			{`"NX", `, ""},
		}},
		{"timestamp as token", "An old token cannot release a newer lock", []edit{
			{"token = rand.Text()", "_ = rand.Text; token = time.Now().String()"},
		}},
		{"token not compared", "An old token cannot release a newer lock", []edit{
			{"holder != token", `holder == ""`},
		}},
		{"missing key is an error", "Release returns false after the key has expired", []edit{
			{" && !errors.Is(err, redis.Nil)", ""},
		}},
		{"GET error ignored", "Release returns Redis errors", []edit{
			{"return false, err", "return false, nil"},
		}},
	},
	"03": {
		{"GET then DEL", "Release is atomic", []edit{
			{tokenCheck, ""},
			{"return rdb.Eval", tokenCheckInGo + "return rdb.Eval"},
		}},
		{"bare DEL", "An old token cannot release a newer lock", []edit{
			{tokenCheck, ""},
		}},
		{"script does not delete", "Release frees the lock", []edit{
			{"redis.call('DEL', KEYS[1])", "1"},
		}},
		{"own key reported as busy", "Acquire succeeds when a lost reply causes a retry", []edit{
			{"== token then return 1", "== token then return 0"},
		}},
	},
	"04": {
		{"banana", "Renew resets the holder's TTL", []edit{
			{tokenCheck, ""},
			{"return redis.call('PEXPIRE', KEYS[1], ARGV[2])", "banana"},
		}},
		{"Lua syntax error", "Renew resets the holder's TTL", []edit{
			{"return 0 end", "return 0"},
		}},
		{"bare PEXPIRE", "Renew leaves another client's lock unchanged", []edit{
			{tokenCheck, ""},
		}},
		{"EXPIRE with milliseconds", "Renew resets the holder's TTL", []edit{
			{"PEXPIRE", "EXPIRE"},
		}},
		{"SET instead of PEXPIRE", "Renew does not recreate an expired key", []edit{
			{tokenCheck, "redis.call('SET', KEYS[1], ARGV[1])"},
		}},
		{"GET then PEXPIRE", "Renew is atomic", []edit{
			{tokenCheck, ""},
			{"return rdb.Eval", tokenCheckInGo + "return rdb.Eval"},
		}},
		{"fixed interval", "Watch keeps the lock for longer than its TTL", []edit{
			{"ttl / 3", "10 * time.Second"},
		}},
		{"no interval", "Watch keeps the lock for longer than its TTL", []edit{
			{"case <-time.After(ttl / 3):", "default:"},
		}},
		{"loop in the foreground", "Watch keeps the lock for longer than its TTL", []edit{
			{"go func()", "func()"},
		}},
		{"ctx ignored", "Watch stops renewing when ctx is cancelled", []edit{
			{"WithCancel(ctx)", "WithCancel(context.Background())"},
		}},
		{"first error is fatal", "Watch survives a short outage", []edit{
			{"continue", "return"},
		}},
		{"loss ignored", "Watch cancels the context when the lock is lost", []edit{
			{"if !renewed {", "if !renewed { continue"},
		}},
		{"error counts as success", "Watch cancels in time when renewals fail", []edit{
			{"continue", "renewed = true"},
		}},
		{"deadline checked by the loop", "Watch cancels in time when Redis hangs", []edit{
			{
				"time.AfterFunc(validity-time.Since(start), cancel)",
				"time.NewTimer(validity-time.Since(start))",
			},
			{"select {", "select { case <-deadline.C: return"},
		}},
		{"start ignored", "The first deadline counts from when the acquire was sent", []edit{
			{"-time.Since(start)", ""},
		}},
		{"counted from the reply", "Later deadlines count from when the renewal was sent", []edit{
			{"deadline.Reset", "sent = time.Now(); deadline.Reset"},
		}},
	},
	"05": {
		{"not reentrant", "The owner can acquire the lock again", []edit{
			{" and holder ~= owner", ""},
		}},
		{"owner not compared", "Acquire leaves a busy lock unchanged", []edit{
			{"holder ~= owner", "false"},
		}},
		{"first release deletes the key", "Only the last Release frees the lock", []edit{
			{
				"return removed",
				"if removed == 1 { err = rdb.Del(ctx, key).Err() }; return removed",
			},
		}},
		{"TTL always reset", "A nested Acquire extends the TTL but never shortens it", []edit{
			{"redis.call('PTTL', key) < tonumber(ttl)", "true"},
		}},
		{"TTL never extended", "A nested Acquire extends the TTL but never shortens it", []edit{
			{"< tonumber(ttl)", "< 0"},
		}},
		{"retry reported as busy", "A retried Acquire adds no hold", []edit{
			{
				"redis.call('HSET', key, token, owner)",
				"if redis.call('HSET', key, token, owner) == 0 then return 0 end",
			},
		}},
		{"holds counted per owner", "An old token cannot release a newer lock", []edit{
			{"'HVALS'", "'HKEYS'"},
			{"'HSET', key, token, owner", "'HINCRBY', key, owner, 1"},
			{
				"rdb.HDel(ctx, key, token).Result()",
				`rdb.Eval(ctx, "local key, owner = KEYS[1], ARGV[1] "+
				"if redis.call('HEXISTS', key, owner) == 0 then return 0 end "+
				"if redis.call('HINCRBY', key, owner, -1) == 0 then "+
				"redis.call('DEL', key) end return 1", []string{key}, owner).Int()`,
			},
		}},
	},
	"06": {
		{"all nodes required", "Acquire succeeds on a majority of the nodes", []edit{
			{"> len(nodes)/2", "== len(nodes)"},
		}},
		{"half is enough", "Half of the nodes are not a majority", []edit{
			{"votes >", "votes >="},
		}},
		{"errors count as votes", "Nodes that are down count against the quorum", []edit{
			{"err == nil", "err != redis.Nil"},
		}},
		{"bare DEL", "Release deletes the holder's keys and no others", []edit{
			{tokenCheck, ""},
		}},
		{"GET then DEL", "Release is atomic", []edit{
			{
				`broadcast(ctx, nodes, "EVAL", script, 1, key, token)`,
				`for _, node := range nodes {
					if node.Get(ctx, key).Val() == token { node.Del(ctx, key) }
				}`,
			},
		}},
		{"no timeout", "Hung nodes block neither Acquire nor Release", []edit{
			{"WithTimeout(ctx, 50*time.Millisecond)", "WithCancel(ctx)"},
		}},
		{"no rollback", "A failed Acquire removes its keys", []edit{
			{"Release(context.WithoutCancel(ctx), nodes, key, token)", ""},
		}},
		{"rollback only where granted", "A failed Acquire removes its keys", []edit{
			{
				"votes := broadcast(ctx, nodes, set...)",
				`var granted []*redis.Client
				for i, node := range nodes {
					if broadcast(ctx, nodes[i:i+1], set...) == 1 {
						granted = append(granted, node)
					}
				}
				votes := len(granted)`,
			},
			{"(ctx), nodes,", "(ctx), granted,"},
		}},
		{"no drift margin", "The deadline allows for elapsed time and clock drift", []edit{
			{" - ttl/100", ""},
		}},
		{"counted from the reply", "The deadline allows for elapsed time and clock drift", []edit{
			{"return deadline,", "return time.Now().Add(ttl - ttl/100),"},
		}},
		{"deadline not checked", "Acquire fails if its deadline has already passed", []edit{
			{" && time.Now().Before(deadline)", ""},
		}},
		{"leaked goroutine", "Acquire succeeds on a majority of the nodes", []edit{
			{"return succeeded", "go func() { results <- nil }(); return succeeded"},
		}},
	},
	"07": {
		{"timestamp as token", "Every holder gets a higher fencing token", []edit{
			{"return fence,", "return time.Now().UnixNano(),"},
		}},
		{"counter expires", "Every holder gets a higher fencing token", []edit{
			{
				"return redis.call('INCR'",
				"redis.call('PEXPIRE', counter, ttl) return redis.call('INCR'",
			},
		}},
		{"SET then INCR", "A pause before a command cannot reorder the tokens", []edit{
			{
				"return fence,",
				`if fence > 0 { fence, err = rdb.Incr(ctx, keys[1]).Result() }
				return fence,`,
			},
		}},
		{"counter in the process", "A pause before a reply cannot reorder the tokens", []edit{
			{"func Acquire", "var last int64; func Acquire"},
			{"return fence,", "last++; return last,"},
		}},
		{"equal token rejected", "The current holder can read and write repeatedly", []edit{
			{"fence < highest", "fence <= highest"},
		}},
		{"tokens compared as strings", "Write rejects a token lower than an earlier Write's", []edit{
			{"fence < highest", "tostring(fence) < tostring(highest)"},
		}},
		{"only writes are fenced", "Write rejects a token lower than an earlier Read's", []edit{
			{"fence > highest", "false"},
		}},
		{"every read stores its token", "A stale Read never lowers the highest token", []edit{
			{"fence > highest", "true"},
		}},
		{"token checked by the client", "Write is atomic", []edit{
			{"fence < highest", "false"},
			{
				"return storage.Eval(ctx, script, []string{key}, fence, value)",
				`highest, _ := storage.HGet(ctx, key, "fence").Int64()
				if fence < highest { return false, nil }
				return storage.Eval(ctx, script, []string{key}, fence, value)`,
			},
		}},
		{"value read before the token is stored", "No stale write slips in during a Read", []edit{
			{
				"return storage.Eval(ctx, script, []string{key}, fence).Text()",
				`value = storage.HGet(ctx, key, "value").Val()
				return value, storage.Eval(ctx, script, []string{key}, fence).Err()`,
			},
		}},
	},
}
