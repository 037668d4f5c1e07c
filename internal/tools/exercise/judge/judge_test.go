package judge

import (
	"testing"

	ch01 "example.com/redislock/01-naive-setnx"
	ch02 "example.com/redislock/02-set-nx-px"
	ch03 "example.com/redislock/03-safe-release"
	ch04 "example.com/redislock/04-watchdog"
	ch05 "example.com/redislock/05-reentrant"
	ch06 "example.com/redislock/06-redlock"
	ch07 "example.com/redislock/07-failover-demo"
)

// Wrong and alternative solutions are tested by TestJudges in the parent package.
func TestChaptersMeetEveryRequirement(t *testing.T) {
	solutions := []Solution{
		Lock01{ch01.Acquire, ch01.Release},
		Lock02{ch02.Acquire, ch02.Release, ch02.Do, ch02.ErrLost},
		Lock03{ch03.Acquire, ch03.Release},
		Lock04{ch04.Acquire, ch04.Renew, ch04.Watch, ch04.ErrLost},
		Lock05{ch05.Acquire, ch05.Release, ch05.Renew},
		Lock06{ch06.Acquire, ch06.Release, ch06.Renew},
		Lock07[ch07.Grant]{ch07.Acquire, ch07.Read, ch07.Write},
	}
	for _, solution := range solutions {
		for _, r := range solution.requirements() {
			if report := r.check(t); report != "" {
				t.Errorf("%T: %s\n%s", solution, r.statement, report)
			}
		}
	}
}
