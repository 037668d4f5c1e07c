package production

import (
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/tools/gosource"
)

var scriptCall = regexp.MustCompile(`redis\.p?call\('(\w+)'`)

// A script needs some commands only in rare cases, which the tests on real servers may not reach.
func TestRulesAllowEveryCommandInAScript(t *testing.T) {
	for dir, furtherRules := range map[string]string{
		"internal/lockcore":           "",
		"03-safe-release":             "",
		"04-watchdog":                 "",
		"04-watchdog/fair":            FairRules,
		"05-reentrant":                ReentrantRules,
		"05-reentrant/production":     ReentrantRules,
		"06-redlock":                  "",
		"07-failover-demo":            FencingRules + " " + GuardRules,
		"07-failover-demo/production": FencingRules + " " + GuardRules,
	} {
		rules := strings.Fields(LockRules + " " + furtherRules)
		files, err := gosource.ReadPackage("../../" + dir)
		require.NoError(t, err)
		calls := 0
		for name, text := range files {
			for _, call := range scriptCall.FindAllStringSubmatch(text, -1) {
				assert.Contains(t, rules, "+"+strings.ToLower(call[1]), "%s/%s", dir, name)
				calls++
			}
		}
		assert.Positive(t, calls, "%s has no script", dir)
	}
}
