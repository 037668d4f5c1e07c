package locktest

import "testing"

// StallTimeout lets a test shorten that timeout.
var StallTimeout = &stallTimeout

// Summary returns what Test prints first.
func Summary(t *testing.T, adapter Adapter) (string, error) {
	findings, err := examine(t, adapter)
	if err != nil {
		return "", err
	}
	return summary(adapter, findings), nil
}
