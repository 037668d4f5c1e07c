package play_test

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func (p *player) testProgress() {
	p.subtest("two tabs keep each other's progress", func(*testing.T) {
		p.visit("#1")
		p.inNewTab(func() {
			p.visit("#4")
			p.play("AtB")
			p.waitForSolved("4")
		})
		p.waitForSolved("4")
		p.play("Aa")
		p.reload()
		p.waitForSolved("14")
		p.waitForText("#verdict h3", "You broke it")
	})

	// A tab gets no storage event while it is in the browser's back-forward cache.
	p.subtest("saving keeps progress that the tab has not seen", func(*testing.T) {
		p.visit("#1")
		p.store(`{"ends":{"1":["Bb"],"4":["AtB"]},"all":{"3":true}}`)
		p.play("Aa")
		p.visit("#1/Bb")
		p.waitForSolved("134")
		p.waitForText("#verdict h3", "You broke it")
	})

	p.subtest("the proof survives a reload", func(*testing.T) {
		p.visit("#3")
		p.play("A")
		p.click("#all")
		p.waitForText("#verdict h3", "Safe in every schedule")
		p.reload()
		p.waitForText("#verdict h3", "Safe in every schedule")
		p.click("#verdict .main")
		p.waitForSchedule("#4", 4, "")
	})

	p.subtest("replaying a shared schedule earns no credit", func(t *testing.T) {
		p.visit("#2/AAtBA")
		p.click("#runs .broken")
		require.Equal(t, "This schedule breaks it", p.text("#verdict h3"))
		p.reload()
		p.waitForSolved("")
	})

	p.subtest("whatever is stored, the game is playable", func(*testing.T) {
		for _, tc := range []struct{ stored, solved string }{
			{`{"ends":{"2":["AAtBA"],"4":["ABA"]},"all":{"3":true}}`, "123"},
			{`{"ends":null}`, "1"},
			{`{"ends":{"2":7,"4":[null,"ZZ","AtB"],"9":["A"]},"all":null}`, "14"},
			{`{"all":{"2":true}}`, "1"}, // level 2 has no proof
			{`null`, "1"},
			{`{`, "1"},
		} {
			p.store(tc.stored)
			p.visit("#1")
			p.play("Aa")
			p.waitForSolved(tc.solved)
		}
	})

	p.subtest("progress lasts for the visit if storage is full", func(*testing.T) {
		p.visit("#1")
		p.run("Storage.prototype.setItem = () => { throw Error('full'); }")
		p.play("Aa")
		p.click("#verdict .main")
		p.waitForSchedule("#2", 2, "")
		p.waitForSolved("1")
	})
}

// store replaces the saved progress.
func (p *player) store(text string) {
	p.t.Helper()
	p.run("localStorage.setItem('break-this-lock', %s)", text)
}

// waitForSolved waits until exactly these levels have a tick, such as "14".
func (p *player) waitForSolved(numbers string) {
	p.t.Helper()
	p.waitFor("[...document.querySelectorAll('#levels .done b')]"+
		".map(b => b.textContent).join('') === %s", numbers)
}
