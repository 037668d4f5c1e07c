package play_test

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"example.com/redislock/internal/harness/redistest"
)

// browser drives headless Chromium with the DevTools protocol over a pipe.
type browser struct {
	t       *testing.T    // the test or subtest that is running
	in, out *os.File      // Chromium's input and output, which carry NUL-terminated JSON
	replies *bufio.Reader // reads out
	session string        // identifies the tab; empty for commands to the browser itself
	lastID  int           // of the latest command

	exceptions    []string // uncaught JavaScript exceptions
	requestedURLs []string
}

// findChromium returns Chromium's path. If it is missing, the test is skipped, or fails with
// REDISLOCK_REQUIRE_CHROMIUM=1.
func findChromium(t *testing.T) string {
	t.Helper()
	return redistest.FindProgram(t, "REDISLOCK_REQUIRE_CHROMIUM",
		"no chromium: apt-get install chromium",
		// on Ubuntu only the first may have a sandbox
		"google-chrome", "chromium", "chromium-browser")
}

// startBrowser starts Chromium and closes it when the test ends. Every host name leads to the local
// HTTPS server at address, so nothing reaches the network.
func startBrowser(t *testing.T, address string) *browser {
	t.Helper()
	if runtime.GOOS == "windows" {
		t.Skip("on Windows, Go cannot pass Chromium the pipes that control it")
	}
	program := findChromium(t)
	dir, err := os.MkdirTemp("", "chromium-")
	require.NoError(t, err)
	args := []string{
		"--headless=new", "--remote-debugging-pipe", "--user-data-dir=" + dir, "--no-first-run",
		"--disable-background-networking", "--disable-component-update", "--disable-sync",
		"--disable-gpu", "--disable-dev-shm-usage",
		"--disable-ipc-flooding-protection", // allows more than 200 moves in ten seconds
		"--host-resolver-rules=MAP * " + address, "--no-proxy-server",
		"--ignore-certificate-errors",
	}
	if os.Geteuid() == 0 {
		args = append(args, "--no-sandbox") // Chromium's sandbox refuses to run as root
	}
	cmd := exec.Command(program, args...)
	childIn, in, err := os.Pipe()
	require.NoError(t, err)
	out, childOut, err := os.Pipe()
	require.NoError(t, err)
	cmd.ExtraFiles = []*os.File{childIn, childOut} // it reads from 3 and writes to 4
	require.NoError(t, cmd.Start())
	_ = childIn.Close()
	_ = childOut.Close()

	b := &browser{t: t, in: in, out: out, replies: bufio.NewReader(out)}
	t.Cleanup(func() {
		b.t = t
		b.session = ""
		b.send("Browser.close", nil)
		_ = cmd.Wait()
		_ = in.Close()
		_ = out.Close()
		removeProfile(dir)
	})
	b.openTab()
	return b
}

// openTab opens a tab, which receives the commands that follow, and returns its ID.
func (b *browser) openTab() string {
	b.session = ""
	var page struct{ TargetID, SessionID string }
	b.decode(b.call("Target.createTarget", object{"url": "about:blank"}), &page)
	attach := object{"targetId": page.TargetID, "flatten": true}
	b.decode(b.call("Target.attachToTarget", attach), &page)
	b.session = page.SessionID
	for _, domain := range []string{"Page", "Runtime", "Network"} {
		b.call(domain+".enable", nil)
	}
	return page.TargetID
}

// inNewTab runs steps in a second tab, and then closes it.
func (b *browser) inNewTab(steps func()) {
	first := b.session
	tab := b.openTab()
	defer func() {
		b.session = first
		b.call("Target.closeTarget", object{"targetId": tab})
		b.call("Page.bringToFront", nil)
	}()
	b.setScreen(desktopWidth, "light")
	steps()
}

// removeProfile retries for five seconds, because Chromium's children may still write to dir.
func removeProfile(dir string) {
	for range 50 {
		if os.RemoveAll(dir) == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
}

// object is a JSON object.
type object = map[string]any

// message is a DevTools reply or event.
type message struct {
	ID     int
	Method string
	Params struct {
		ExceptionDetails struct {
			Text      string
			Exception struct{ Description string }
		}
		Request struct{ URL string }
	}
	Result json.RawMessage
	Error  struct{ Message string }
}

// send sends a command without waiting for its reply.
func (b *browser) send(method string, params object) {
	b.lastID++
	call := object{"id": b.lastID, "method": method, "params": params}
	if b.session != "" {
		call["sessionId"] = b.session
	}
	text, err := json.Marshal(call)
	require.NoError(b.t, err)
	_, err = b.in.Write(append(text, 0))
	require.NoError(b.t, err)
}

// call sends a command and returns its result, recording events that arrive first.
func (b *browser) call(method string, params object) json.RawMessage {
	b.t.Helper()
	b.send(method, params)
	for {
		require.NoError(b.t, b.out.SetReadDeadline(time.Now().Add(time.Minute)))
		text, err := b.replies.ReadBytes(0)
		require.NoError(b.t, err, "reading from Chromium")
		var m message
		require.NoError(b.t, json.Unmarshal(text[:len(text)-1], &m))
		switch {
		case m.Method == "Runtime.exceptionThrown":
			b.exceptions = append(b.exceptions,
				m.Params.ExceptionDetails.Text+" "+m.Params.ExceptionDetails.Exception.Description)
		case m.Method == "Network.requestWillBeSent":
			b.requestedURLs = append(b.requestedURLs, m.Params.Request.URL)
		case m.ID == b.lastID:
			require.Empty(b.t, m.Error.Message, method)
			return m.Result
		}
	}
}

func (b *browser) decode(text json.RawMessage, result any) {
	b.t.Helper()
	require.NoError(b.t, json.Unmarshal(text, result), "decoding %q", text)
}

// run evaluates JavaScript and returns its value. The args are JSON-encoded and formatted into the
// expression.
func (b *browser) run(expression string, args ...any) json.RawMessage {
	b.t.Helper()
	var encoded []any
	for _, arg := range args {
		text, err := json.Marshal(arg)
		require.NoError(b.t, err)
		encoded = append(encoded, string(text))
	}
	expression = fmt.Sprintf(expression, encoded...)
	var reply struct {
		Result           struct{ Value json.RawMessage }
		ExceptionDetails struct{ Exception struct{ Description string } }
	}
	params := object{"expression": expression, "returnByValue": true, "awaitPromise": true}
	b.decode(b.call("Runtime.evaluate", params), &reply)
	require.Empty(b.t, reply.ExceptionDetails.Exception.Description, expression)
	return reply.Result.Value
}

// eval is like run, but decodes the value into result.
func (b *browser) eval(result any, expression string, args ...any) {
	b.t.Helper()
	require.NoError(b.t, json.Unmarshal(b.run(expression, args...), result), expression)
}

// waitFor polls until a JavaScript condition is true.
func (b *browser) waitFor(condition string, args ...any) {
	b.t.Helper()
	deadline := time.Now().Add(20 * time.Second)
	for time.Now().Before(deadline) {
		var ok bool
		b.eval(&ok, "Boolean("+condition+")", args...)
		if ok {
			return
		}
		time.Sleep(20 * time.Millisecond)
	}
	b.t.Fatalf("timed out waiting for "+condition, args...)
}

// waitForPaint waits until the page has handled a scroll or a resize.
func (b *browser) waitForPaint() {
	b.run("new Promise(done => requestAnimationFrame(() => requestAnimationFrame(done)))")
}

// text returns an element's text, or "" if it is missing or hidden.
func (b *browser) text(selector string) string {
	b.t.Helper()
	var text string
	b.eval(&text, "(e => e?.checkVisibility() ? e.textContent : '')(document.querySelector(%s))",
		selector)
	return text
}

// waitForText waits until an element has exactly this text.
func (b *browser) waitForText(selector, text string) {
	b.t.Helper()
	b.waitFor("document.querySelector(%s)?.textContent === %s", selector, text)
}

// open loads a page afresh, even if only the fragment differs.
func (b *browser) open(address string) {
	b.t.Helper()
	for _, url := range []string{"about:blank", address} {
		b.call("Page.navigate", object{"url": url})
		page, _, _ := strings.Cut(url, "#")
		b.waitFor("document.readyState === 'complete' && location.href.startsWith(%s)", page)
	}
}

// reload reloads the page, and waits for the new document.
func (b *browser) reload() {
	b.t.Helper()
	b.run("window.beforeReload = true")
	b.call("Page.reload", nil)
	b.waitFor("!window.beforeReload && document.readyState === 'complete'")
}

// setScreen sets the viewport width and colour scheme, and disables animations.
func (b *browser) setScreen(width int, scheme string) {
	b.resize(width, 800)
	b.call("Emulation.setEmulatedMedia", object{"features": []object{
		{"name": "prefers-color-scheme", "value": scheme},
		{"name": "prefers-reduced-motion", "value": "reduce"},
	}})
}

// resize sets the size of the viewport.
func (b *browser) resize(width, height int) {
	b.call("Emulation.setDeviceMetricsOverride",
		object{"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600})
}

// enableAnimations lasts until the next setScreen.
func (b *browser) enableAnimations() {
	b.call("Emulation.setEmulatedMedia", object{"features": []object{}})
}

// click clicks the centre of an element.
func (b *browser) click(selector string) {
	b.t.Helper()
	b.multiClick(selector, 1)
}

// multiClick clicks several times without moving the mouse, as in a double click.
func (b *browser) multiClick(selector string, clicks int) {
	b.t.Helper()
	var at struct{ X, Y float64 }
	b.eval(&at, `(() => {
		const e = document.querySelector(%s);
		e.scrollIntoView({block: "center", behavior: "instant"});
		const r = e.getBoundingClientRect();
		return {X: r.x + r.width / 2, Y: r.y + r.height / 2};
	})()`, selector)
	for i := range clicks {
		for _, kind := range []string{"mousePressed", "mouseReleased"} {
			b.call("Input.dispatchMouseEvent",
				object{"type": kind, "x": at.X, "y": at.Y, "button": "left", "clickCount": i + 1})
		}
	}
}

var virtualKeyCodes = map[string]int{"Tab": 9, "Enter": 13, "ArrowLeft": 37, "ArrowRight": 39}

// pressKey presses and releases a key.
func (b *browser) pressKey(name string) {
	code := virtualKeyCodes[name]
	down := object{"type": "keyDown", "key": name, "code": name, "windowsVirtualKeyCode": code}
	if name == "Enter" {
		down["text"] = "\r"
	}
	b.call("Input.dispatchKeyEvent", down)
	b.call("Input.dispatchKeyEvent",
		object{"type": "keyUp", "key": name, "code": name, "windowsVirtualKeyCode": code})
}

// tabAndEnter tabs to an element and presses Enter.
func (b *browser) tabAndEnter(selector string) {
	b.t.Helper()
	const maxTabs = 80
	for range maxTabs {
		var focused bool
		b.eval(&focused, "document.activeElement === document.querySelector(%s)", selector)
		if focused {
			b.pressKey("Enter")
			return
		}
		b.pressKey("Tab")
	}
	b.t.Fatalf("the Tab key never reaches %s", selector)
}
