package judge

import (
	"testing"

	ch01 "example.com/redislock/internal/tools/exercise/chapters/01"
	ch02 "example.com/redislock/internal/tools/exercise/chapters/02"
	ch03 "example.com/redislock/internal/tools/exercise/chapters/03"
	ch04 "example.com/redislock/internal/tools/exercise/chapters/04"
	ch05 "example.com/redislock/internal/tools/exercise/chapters/05"
	ch06 "example.com/redislock/internal/tools/exercise/chapters/06"
	ch07 "example.com/redislock/internal/tools/exercise/chapters/07"
)

// Wrong and alternative solutions are tested by TestJudges in the parent package.
func TestReferenceSolutionsMeetEveryRequirement(t *testing.T) {
	solutions := []Solution{
		Chapter01{Acquire: ch01.Acquire, Release: ch01.Release},
		Chapter02{Acquire: ch02.Acquire, Release: ch02.Release},
		Chapter03{Acquire: ch03.Acquire, Release: ch03.Release},
		Chapter04{Renew: ch04.Renew, Watch: ch04.Watch},
		Chapter05{Acquire: ch05.Acquire, Release: ch05.Release},
		Chapter06{Acquire: ch06.Acquire, Release: ch06.Release},
		Chapter07{Acquire: ch07.Acquire, Read: ch07.Read, Write: ch07.Write},
	}
	for _, solution := range solutions {
		for _, r := range solution.requirements() {
			if report := r.check(t); report != "" {
				t.Errorf("%T: %s\n%s", solution, r.statement, report)
			}
		}
	}
}
