package production

// LockRules are for every lock. Add the rules below that apply.
const LockRules = "~lock:* +eval +get +set +del +pexpire +pttl"

// OptionRules are for a client with the options DB and ClientName.
const OptionRules = "+select +client|setname"

// ClusterRules are for a ClusterClient. It needs ASKING during resharding.
const ClusterRules = "+cluster|slots +cluster|shards +command +asking"

// FairRules are for the fair lock's queue and wake-ups.
const FairRules = "~queue:* ~places:* +time +zadd +zrange +zrem +hget +hset +hdel " +
	"&wake:* +subscribe +publish +ping"

// ReentrantRules are for lock 05: PERSIST for the production lock, the rest for lock.go.
const ReentrantRules = "+persist +hset +hdel +hexists +hvals"

// FencingRules are for lock 07.
const FencingRules = "~fence:* +incr"

// GuardRules are for chapter 07's storage and Guard. They need no other rules.
const GuardRules = "~guard:* +eval +hget +hset"

// AuditRules are for the monitor's Watch and audit. A user that only audits needs no LockRules.
// SCAN ignores key patterns, so this user can list the names of all keys.
const AuditRules = "~lock:* +scan +type +pttl +getrange +info +cluster|nodes"

// SentinelRules are for SentinelUsername, a separate user that is defined on each Sentinel.
const SentinelRules = "+sentinel|get-master-addr-by-name +sentinel|sentinels +client|setname " +
	"&+switch-master &+slave-reconf-done &+replica-reconf-done +subscribe +ping"
