//go:build integration

package browser_test

import (
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/protocluster/workshop/tools/browser"
)

const (
	maxBytes = 150_000
	maxPaint = 1000 // milliseconds
	// halfFrame is the script time allowed per frame: half of the 16.7 ms available at 60
	// frames per second.
	halfFrame = 8300 * time.Microsecond
)

// counter is a script that records the time of each animation frame.
const counter = `(() => {
	const ask = window.requestAnimationFrame.bind(window);
	window.frames = [];
	window.requestAnimationFrame = (work) => ask((now) => { work(now); frames.push(now); });
})()`

const threeUp = `document.querySelectorAll('.card[data-state=up]').length === 3`

// TestPage tests the dashboard end to end, against three member processes.
func TestPage(t *testing.T) {
	d := startDemo(t)
	b := openTab(t, browser.Screen{Width: 1280, Height: 720, Before: counter})
	b.load(d.page)
	b.await("three members and 1,000 identities", threeUp+` && document.getElementById('fact-identities').textContent === '1,000'
		&& document.getElementById('map').dataset.dots === '1000'`)
	t.Run("loads quickly", func(t *testing.T) { firstPaint(t, b) })
	b.settle(time.Second)
	b.save("page-light.png")
	scheme(b, true)
	b.save("page-dark.png")

	host := searchByKeyboard(b)
	scriptTime := countFrames(b)
	d.signal(t, host, syscall.SIGKILL)
	b.await("the killed member to stop responding", fmt.Sprintf(`['silent', 'out'].includes(document.querySelector('.card[data-member=%s]').dataset.state)`, host))
	b.await("identities to move", `document.getElementById('map').dataset.moves > 200`)
	b.settle(400 * time.Millisecond)
	b.save("page-dark-moving.png")
	b.await("user/123 on another member", fmt.Sprintf(`/^user\/123 is on m/.test(document.getElementById('found-answer').textContent)
		&& !document.getElementById('found-answer').textContent.startsWith('user/123 is on %s')`, host))
	b.settle(time.Second)
	t.Run("animates smoothly", func(t *testing.T) { checkFrames(t, b, 1000, scriptTime) })
	if why := b.text("#stays dd"); !strings.Contains(why, "moved because "+host+" was removed") {
		t.Errorf("reason for the move = %q, want the removal of %s", why, host)
	}
	if happened := b.text("#happened"); !strings.Contains(happened, host+" was removed") || !strings.Contains(happened, "identities moved: "+host) {
		t.Errorf("event log = %q, want the removal and the moves", happened)
	}
	b.save("page-dark-moved.png")
	scheme(b, false)
	b.save("page-light-moved.png")
	t.Run("Escape closes the search result", func(t *testing.T) {
		keys(b, "\x1b")
		b.await("the panel to close", `document.getElementById('found').hidden`)
	})
	b.await("the member to return", threeUp)
	t.Run("no console errors", func(t *testing.T) { checkConsole(t, b) })
	t.Run("served by a member", func(t *testing.T) { ownPage(t, d) })
	t.Run("without JavaScript", func(t *testing.T) { withoutJavaScript(t, d) })
	t.Run("paused member", func(t *testing.T) { pausedMember(t, d) })
	t.Run("many tabs and a paused server", func(t *testing.T) { manyTabs(t, d) })
	t.Run("lab buttons", func(t *testing.T) { buttons(t, d) })
	t.Run("large cluster", func(t *testing.T) { largeCluster(t, d) })
}

func scheme(b *tab, dark bool) {
	b.t.Helper()
	if err := b.Scheme(dark); err != nil {
		b.t.Fatal(err)
	}
	b.settle(300 * time.Millisecond)
}

func keys(b *tab, text string) {
	b.t.Helper()
	if err := b.Keys(text); err != nil {
		b.t.Fatal(err)
	}
}

// searchByKeyboard searches for user/123 and returns the name of its host.
func searchByKeyboard(b *tab) (host string) {
	b.t.Helper()
	keys(b, "/")
	b.await("focus in the search field", `document.activeElement.id === 'q'`)
	keys(b, "user/123\r")
	b.await("the search result", `/^user\/123 is on m/.test(document.getElementById('found-answer').textContent)`)
	answer := b.text("#found-answer")
	host, _, _ = strings.Cut(strings.TrimPrefix(answer, "user/123 is on "), ".")
	if !strings.Contains(b.text("#stays"), "fencing token") || !strings.Contains(b.text("#stays"), "userpb.Visit") {
		b.t.Errorf("search result = %q, want a fencing token and recent messages", b.text("#stays"))
	}
	return host
}

func firstPaint(t *testing.T, b *tab) {
	paint := value[float64](b, `performance.getEntriesByName('first-contentful-paint')[0].startTime`)
	size := value[float64](b, `performance.getEntries().filter((e) => e.encodedBodySize).reduce((n, e) => n + e.encodedBodySize, 0)`)
	elsewhere := value[float64](b, `performance.getEntriesByType('resource').filter((e) => !e.name.startsWith(location.origin)).length`)
	t.Logf("first paint after %.0f ms, %.0f bytes", paint, size)
	if paint > maxPaint || size > maxBytes || size < 10_000 || elsewhere != 0 {
		t.Errorf("first paint after %.0f ms, %.0f bytes, %.0f external resources; want at most %d ms, %d bytes and none", paint, size, elsewhere, maxPaint, maxBytes)
	}
}

// countFrames resets the frame counter and returns the script time used so far.
func countFrames(b *tab) (scriptTime time.Duration) {
	b.t.Helper()
	value[bool](b, `(frames.length = 0, true)`)
	return b.scriptTime()
}

// checkFrames checks the script time per frame since countFrames, including the time
// spent on stream events. The frame rate depends on machine load, so it is only logged.
func checkFrames(t *testing.T, b *tab, dots int, scriptTime time.Duration) {
	t.Helper()
	scriptTime = b.scriptTime() - scriptTime
	frames := value[int](b, `frames.length`)
	gaps := value[[]float64](b, `frames.slice(1).map((f, i) => f - frames[i]).filter((g) => g > 0 && g < 250)`)
	if len(gaps) < 10 {
		t.Fatalf("only %d frames were drawn while %d dots moved", frames, dots)
	}
	slices.Sort(gaps)
	each := scriptTime / time.Duration(frames)
	t.Logf("%d dots: %.2f ms of CPU per frame; median %.1f frames per second over %d frames", dots, each.Seconds()*1000,
		1000/gaps[len(gaps)/2], len(gaps))
	if each > halfFrame {
		t.Errorf("a frame with %d dots takes %v of CPU, want at most %v", dots, each, halfFrame)
	}
}

// checkConsole fails on any console message except the 404 for lab/actions, which only a
// lab serves.
func checkConsole(t *testing.T, b *tab) {
	for _, m := range b.Console() {
		if !strings.Contains(m, "404") || !strings.HasSuffix(m, "/lab/actions") {
			t.Errorf("unexpected console message: %s", m)
		}
	}
}

func ownPage(t *testing.T, d *demo) {
	b := openTab(t, browser.Screen{Width: 1920, Height: 1080})
	page := d.ownPage()
	b.load(page)
	b.await("three members and all identities", threeUp+` && document.getElementById('map').dataset.dots === '1000'`)
	b.settle(time.Second)
	b.save("page-of-a-member.png")
	b.load(page + "?q=user/123")
	b.await("the result for the query in the URL", `/^user\/123 is on m/.test(document.getElementById('found-answer').textContent)`)
}

func withoutJavaScript(t *testing.T, d *demo) {
	b := openTab(t, browser.Screen{Width: 1280, Height: 900, NoJavaScript: true})
	b.load(d.page + "?q=user/123")
	png := b.save("page-without-javascript.png")
	text := value[string](b, "document.body.innerText")
	for _, want := range []string{"m1", "m2", "m3", "user/123 is on m", "fencing token"} {
		if !strings.Contains(text, want) {
			t.Errorf("the page does not contain %q; see %s:\n%s", want, png, text)
		}
	}
}

// manyTabs opens more tabs than the browser's per-site connection limit. All of them must
// update, and all must show that they are stale while the serving member is paused.
func manyTabs(t *testing.T, d *demo) {
	screen := browser.Screen{Width: 1280, Height: 720}
	tabs := []*tab{openTab(t, screen)}
	for range 7 {
		another, closeTab, err := tabs[0].Another(screen)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(closeTab)
		tabs = append(tabs, &tab{Tab: another, t: t})
	}
	page := d.ownPage()
	for i, b := range tabs {
		b.load(page)
		b.await(fmt.Sprintf("tab %d to show the full state", i+1), threeUp+` && document.getElementById('map').dataset.dots === '1000'
			&& document.getElementById('happened').childElementCount > 0 && /^Healthy/.test(document.getElementById('verdict').textContent)`)
	}
	d.signal(t, "m1", syscall.SIGSTOP)
	for _, b := range tabs {
		b.await("the stale notice", `/^Last updated .* ago/.test(document.getElementById('verdict').textContent)
			&& document.documentElement.classList.contains('stale')`)
	}
	tabs[0].save("page-light-gone.png")
	d.signal(t, "m1", syscall.SIGCONT)
	for _, b := range tabs {
		b.await("updates to resume", threeUp+` && !document.documentElement.classList.contains('stale')`)
	}
}

// pausedMember pauses a member for several lease periods, so that it is removed while
// still running.
func pausedMember(t *testing.T, d *demo) {
	b := openTab(t, browser.Screen{Width: 1280, Height: 720})
	b.load(d.page)
	b.await("three members", threeUp)
	d.signal(t, "m3", syscall.SIGSTOP)
	b.await("the member's removal", `document.querySelector('.card[data-member=m3]').dataset.state === 'out'`)
	b.settle(2 * time.Second)
	b.save("page-light-paused.png")
	d.signal(t, "m3", syscall.SIGCONT)
	b.await("the member to return", threeUp)
	b.await("the event for its rejoining", `/m3 discovered that it was removed/.test(document.getElementById('happened').textContent)`)
}
