package sim

import "testing"

func TestMain(m *testing.M) {
	TuneProcess()
	m.Run()
}
