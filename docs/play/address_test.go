package play_test

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func (p *player) testAddresses() {
	p.subtest("the address follows moves, Undo, Back, Forward and a reload", func(*testing.T) {
		p.visit("#2")
		p.play("AAt")
		p.waitForSchedule("#2/AAt", 2, "AAt")
		p.click("#undo")
		p.waitForSchedule("#2/AA", 2, "AA")
		p.run("history.back()")
		p.waitForSchedule("#2/AAt", 2, "AAt")
		p.run("history.back()")
		p.waitForSchedule("#2/AA", 2, "AA")
		p.run("history.forward()")
		p.waitForSchedule("#2/AAt", 2, "AAt")
		p.reload()
		p.waitForSchedule("#2/AAt", 2, "AAt")
		p.click("#levels [aria-current]") // restarts the level
		p.waitForSchedule("#2", 2, "")
		p.run("location.hash = '#5/Aa'")
		p.waitForSchedule("#5/Aa", 5, "Aa")
	})

	p.subtest("a copied address opens the same schedule", func(*testing.T) {
		p.visit("#2")
		p.play("AAt")
		var address string
		p.eval(&address, "location.href")
		p.inNewTab(func() {
			p.open(address)
			p.waitForSchedule("#2/AAt", 2, "AAt")
		})
	})

	p.subtest("a wrong address is explained", func(t *testing.T) {
		const noLevel = ". The levels are 1 to 6, and this is level 1."
		p.setScreen(phoneWidth, "light")
		p.visit("#4")
		for _, tc := range []struct {
			fragment string
			level    int
			schedule string
			notice   string
		}{
			{"", 1, "", ""},
			{"#2/", 2, "", ""},
			{"#2/AAtBA", 2, "AAtBA", ""},
			{"#2%2FAA", 2, "AA", ""},
			{"#9", 1, "", "There is no level “9”" + noLevel},
			{"#9/Aa", 1, "", "There is no level “9”" + noLevel},
			{"#/2", 1, "", "There is no level “/2”" + noLevel},
			{"#%", 1, "", "There is no level “%”" + noLevel},
			{"#%3Cb%3E2", 1, "", "There is no level “<b>2”" + noLevel},
			{"#2/ZZ", 2, "", "Ignored “ZZ” in the address: “Z” cannot be the first move."},
			{"#2/aatba", 2, "", "Ignored “aatba” in the address: “a” cannot be the first move."},
			{"#2/AAtBA.", 2, "AAtBA", "Ignored “.” in the address: “.” cannot follow “AAtBA”."},
			{"#2/Att", 2, "At", "Ignored “t” in the address: “t” cannot follow “At”."},
			{
				"#" + strings.Repeat("9", 200), 1, "",
				"There is no level “" + strings.Repeat("9", 200) + "”" + noLevel,
			},
		} {
			p.run("scrollTo(0, 500); location.hash = %s", tc.fragment)
			p.waitForSchedule(tc.fragment, tc.level, tc.schedule)
			require.Equal(t, tc.notice, p.text("#notice"), tc.fragment)
			require.True(t, tc.notice == "" || p.isOnScreen("#notice"), tc.fragment)
			p.checkLegibility()
		}
		p.visit("#9/Aa")
		require.Contains(t, p.text("#notice"), "There is no level")
		p.play("A")
		p.waitForSchedule("#1/A", 1, "A")
		require.Empty(t, p.text("#notice"))
	})
}

// waitForSchedule waits until the address has a fragment, and the page shows a schedule's timeline.
func (p *player) waitForSchedule(fragment string, level int, schedule string) {
	p.t.Helper()
	l := p.levels[level-1]
	p.waitFor("location.hash === %s && schedule === %s", fragment, schedule)
	p.waitForText("#goal", l.Goal)
	p.waitFor("document.querySelectorAll('#rows tr:not(.pending)').length === %s",
		max(1, len(l.States[schedule].Rows)))
}

// startHost serves this folder alone, as the pages workflow does, at the root and under /locks/.
// It returns the server's address.
func startHost(t *testing.T) string {
	files := http.FileServer(http.Dir("."))
	mux := http.NewServeMux()
	mux.Handle("/", files)
	mux.Handle("/locks/", http.StripPrefix("/locks", files))
	server := httptest.NewUnstartedServer(mux)
	server.Config.ErrorLog = log.New(io.Discard, "", 0) // Chromium's own requests come without TLS
	server.StartTLS()
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

func (p *player) testLinks() {
	// links solves the last level, and returns where the footer, the code and the verdict lead.
	links := func(page string) []string {
		p.t.Helper()
		p.open(page + "#6")
		p.click("#all")
		p.waitForText("#verdict h3", "Safe in every schedule")
		p.run("localStorage.clear()")
		var urls []string
		p.eval(&urls, `[...document.querySelectorAll("a[href]:not([href^='#'])")].map(a => a.href)`)
		return urls
	}

	p.subtest("a checkout has no links, but says where the course is", func(t *testing.T) {
		require.Empty(t, links(p.page))
		require.Contains(t, p.text("#verdict"), "README.md")
	})

	for _, tc := range []struct{ name, page, repository string }{
		{"a project on github.io", "https://owner.github.io/locks/", "owner/locks"},
		{"the root of github.io", "https://owner.github.io/", "owner/owner.github.io"},
		{"another host", "https://course.example/locks/", ""},
	} {
		p.subtest("links from "+tc.name, func(t *testing.T) {
			want := []string{}
			if tc.repository != "" {
				tree := "https://github.com/" + tc.repository + "/tree/HEAD/"
				want = []string{tree + "README.md", tree + p.levels[5].Folder, tree + "README.md"}
			}
			p.servedFrom = tc.page
			require.Equal(t, want, links(tc.page))
		})
	}
}
