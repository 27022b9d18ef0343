//go:build integration

package browser_test

import (
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/tools/browser"
)

// minFontSize is the smallest text that is readable from the back row, as a fraction of
// the screen height.
const minFontSize = 0.022

// rehearsal starts a workshop room with 30 simulated learners, and returns its URL and a
// function that stops it.
func rehearsal(t *testing.T) (page string, stop func()) {
	t.Helper()
	cmd := exec.Command(processtest.Build(t, root, "./cmd/workshop"), "room", "-rehearse=30", "-http=127.0.0.1:0")
	cmd.Dir, cmd.Stderr = root, os.Stderr
	room := processtest.Start(t, cmd)
	stop = func() {
		_ = room.Signal(os.Interrupt)
		<-room.Done()
	}
	return room.Expect(t.Context(), `^.*?(http://\S+)\s`)[1], stop
}

// TestRoom tests the room page on a projector, with 30 learners.
func TestRoom(t *testing.T) {
	page, stop := rehearsal(t)
	defer stop()
	b := openTab(t, browser.Screen{Width: 1920, Height: 1080})
	b.load(page)
	b.await("30 learners, a raised hand and a common mistake", `document.getElementById('everyone').textContent === '30'
		&& document.querySelector('#hands form') && document.querySelector('.question')`)
	b.save("room-light.png")
	if size := value[float64](b, `Math.min(...[...document.querySelectorAll('#view *')].filter((e) => [...e.childNodes].some((n) => n.nodeType === 3 && n.data.trim()))
		.map((e) => parseFloat(getComputedStyle(e).fontSize))) / innerHeight`); size < minFontSize {
		t.Errorf("the smallest text is %.4f of the screen height, want at least %.4f", size, minFontSize)
	}
	if elsewhere := value[int](b, `performance.getEntriesByType('resource').filter((e) => !e.name.startsWith(location.origin)).length`); elsewhere != 0 {
		t.Errorf("the page loads %d external resources, want none", elsewhere)
	}
	first := b.text("#hands .sign")
	keys(b, "\t\r")
	b.await(first+"'s hand to be cleared with the keyboard", `![...document.querySelectorAll('#hands .sign')].some((e) => e.textContent === '`+first+`')`)

	laptop := openTab(t, browser.Screen{Width: 1366, Height: 768, Dark: true})
	laptop.load(page)
	laptop.await("the table on the laptop", `document.querySelector('tbody tr')`)
	laptop.save("room-dark-laptop.png")
	for name, tab := range map[string]*tab{"projector": b, "laptop": laptop} {
		if !value[bool](tab, `document.documentElement.scrollWidth <= innerWidth && document.documentElement.scrollHeight <= innerHeight`) {
			t.Errorf("the page overflows the %s; see %s", name, tab.save("room-"+name+"-out-of-sight.png"))
		}
	}
	plain := openTab(t, browser.Screen{Width: 1366, Height: 768, NoJavaScript: true})
	plain.load(page)
	if text := value[string](plain, "document.body.innerText"); !strings.Contains(text, "30 in the room") {
		t.Errorf("without JavaScript, the page lacks the learner count: %s", text)
	}
	stop()
	b.await("the closed notice", `/^The room is closed. Last updated at/.test(document.getElementById('stale').textContent)`)
	b.save("room-closed.png")
	for _, m := range b.Console() {
		if !strings.Contains(m, "ERR_CONNECTION_REFUSED") {
			t.Errorf("unexpected console message: %s", m)
		}
	}
}
