//go:build integration

package browser_test

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"text/template"
	"time"

	"github.com/chromedp/chromedp/kb"

	"github.com/protocluster/workshop/tools/browser"
)

// object is a JSON object in the format of package trace, which is in another module.
type object = map[string]any

// tracePage writes the viewer's page for trace, and returns its URL.
func tracePage(t *testing.T, trace any) string {
	t.Helper()
	data, err := json.Marshal(trace)
	must(t, err)
	viewer, err := template.ParseGlob(filepath.Join(root, "internal", "trace", "viewer", "*"))
	must(t, err)
	var page bytes.Buffer
	must(t, viewer.ExecuteTemplate(&page, "viewer.html", string(data)))
	file := filepath.Join(t.TempDir(), "trace.html")
	must(t, os.WriteFile(file, page.Bytes(), 0o600))
	return "file://" + file
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// takeover returns a run in which n2 starts user/1 at the given time. The lease of n1 expires at 5s.
func takeover(at time.Duration) object {
	return object{"title": "Takeover", "claim": "One activation at a time.", "events": []object{
		{"at": 0, "lane": "n1", "kind": "lease", "until": 5e9},
		{"at": 1e9, "lane": "n1", "kind": "start", "identity": "user/1", "text": "starts user/1"},
		{"at": 1e9, "lane": "n2", "kind": "start", "identity": "user/2", "text": "starts user/2"},
		{"at": 2e9, "lane": "n1", "kind": "fault", "text": "paused"},
		{"at": 3e9, "lane": "n2", "kind": "message", "to": "n1", "identity": "user/1", "text": "release", "lost": true},
		{"at": at, "lane": "n2", "kind": "start", "identity": "user/1", "text": "starts user/1"},
	}}
}

// sees checks that the element contains the text.
func (b *tab) sees(selector, want string) {
	b.t.Helper()
	if got := b.text(selector); !strings.Contains(got, want) {
		b.t.Errorf("%s shows %q, want it to contain %q", selector, got, want)
	}
}

const selected = `.row[aria-selected="true"]`

func TestViewer(t *testing.T) {
	b := openTab(t, browser.Screen{Width: 1280, Height: 720})
	for name, check := range map[string]func(*tab){
		"steps": checkSteps, "hostile text": checkHostileText, "long run": checkLongRun, "difference": checkDifference, "crowd": checkCrowd,
		"double charge": checkDoubleCharge, "lost refund": checkLostRefund, "double activation": checkDoubleActivation, "labels": checkLabels,
		"many activations": checkManyActivations, "refund lost in a kill": checkRefundLostInKill, "unknown receiver": checkUnknownReceiver,
		"attack": checkAttack, "dark phone": checkDarkPhone,
	} {
		t.Run(name, func(t *testing.T) { check(&tab{b.Tab, t}) })
	}
	for _, message := range b.Console() {
		t.Errorf("console: %s", message)
	}
}

func checkSteps(b *tab) {
	trace := takeover(4 * time.Second)
	trace["failure"], trace["reference"] = object{"at": 4e9, "happened": "user/1 was active twice."}, takeover(6*time.Second)
	b.load(tracePage(b.t, trace))
	b.save("viewer.png")
	b.sees(selected, "starts user/1")
	b.sees("#known .overlap", "user/1")
	for _, step := range []struct{ keys, selector, want string }{
		{kb.ArrowLeft, selected, "release (lost)"},
		{"", "#known", "n1pauseduser/1lease until 5.000sn2user/2"},
		{kb.Home + kb.ArrowRight, "#caption", "Step 2 of 6"},
		{"d", selected + ".differs", "4.000sstarts user/1"},
		{"r", selected + ".differs", "5.000slease expires"},
		{kb.End, "#known .unleased", "user/1"},
		{"", "#verdict", "Holds"},
		{"rm" + kb.Home, selected, "lease until 5.000s"},
		{"m/" + kb.End, "#rows", "starts user/2"},
		{"", "#caption", " of 4"}, // includes the fault, the first difference and the failure
	} {
		must(b.t, b.Keys(step.keys))
		b.sees(step.selector, step.want)
	}
	must(b.t, b.Click("#play"))
	b.await("the animation to end", `document.querySelector('#play').textContent === 'Play'`)
	b.sees("#caption", "Step 4 of 4")

	// On a Russian layout, the key D types a Cyrillic letter.
	b.await("the key", `document.body.dispatchEvent(new KeyboardEvent("keydown", { key: "в", code: "KeyD", bubbles: true }))`)
	b.sees(selected+".differs", "starts user/1")
}

// An attack has a verdict of its own, opens at its cause, and draws a partition as a band.
func checkAttack(b *tab) {
	b.load(tracePage(b.t, object{"title": "Attack", "verdict": "Design broken", "lanes": []string{"n1", "registry", "n2"}, "events": []object{
		{"at": 0, "lane": "n1", "kind": "start", "identity": "user/1", "text": "serves"},
		{"at": 1e9, "lane": "n1", "kind": "partition", "to": "registry", "until": 8e9, "text": "is cut off"},
		{"at": 6e9, "lane": "n2", "kind": "start", "identity": "user/1", "text": "takes over", "cause": true},
		{"at": 9e9, "lane": "n1", "kind": "stop", "text": "stops"},
	}}))
	b.sees("#verdict.broken", "Design broken")
	b.sees("#lanes", "n1registryn2")
	b.sees(selected, "takes over")
	b.sees("#known .outage", "is cut off")
	b.sees("#timeline", "partition")
	b.await("a band between two lanes", `document.querySelector('.bar.partition').offsetWidth > 100`)
}

func checkHostileText(b *tab) {
	const text = `</script><img src=x onerror="document.title='run'"><!--`
	events := []object{{"at": 0, "lane": "__proto__", "kind": text, "text": text}}
	for _, kind := range []string{"start", "message", "view", "fault"} {
		events = append(events, object{"at": 1, "lane": text, "to": text + "2", "kind": kind, "identity": text + kind, "text": text,
			"call": 1, "step": 1, "again": true, "state": text})
	}
	b.load(tracePage(b.t, object{
		"title": text, "claim": text, "replay": text, "schedule": text, "events": events, "reference": object{}, "external": []string{text + "2"},
		"failure": object{"at": 1, "happened": text, "got": text, "want": text, "lesson": text, "problems": []string{text}},
	}))
	for _, selector := range []string{
		"title", "#claim", "#lanes", "#rows", "#identity", "#failure", "#account", "#problems", "#difference", "#known", "#replay",
	} {
		b.sees(selector, text)
	}
	if n := value[int](b, `document.querySelectorAll("img").length`); n != 0 {
		b.t.Errorf("the trace's text created %d img elements", n)
	}
	must(b.t, b.Keys("r"))
	b.sees(selected, "No events")
}

func checkDarkPhone(b *tab) {
	phone, closePhone, err := b.Another(browser.Screen{Width: 390, Height: 800, Dark: true})
	must(b.t, err)
	defer closePhone()
	b = &tab{phone, b.t}
	recorded, err := os.ReadFile(filepath.Join(root, "slides", "traces", "pause.json"))
	must(b.t, err)
	b.load(tracePage(b.t, json.RawMessage(recorded)))
	const colors = `getComputedStyle($("timeline").firstChild).fill + " on " + getComputedStyle(document.body).backgroundColor`
	if got, want := value[string](b, colors), "rgb(219, 228, 238) on rgb(17, 26, 36)"; got != want {
		b.t.Errorf("the timeline is %s, want %s", got, want)
	}
	if value[bool](b, `[$("sequence"), $("caption"), ...$("lanes").children].some((e) => e.scrollWidth > e.clientWidth)`) {
		b.t.Error("the lanes or the caption are cut off")
	}
}

func checkLongRun(b *tab) {
	const length, presses = 10_000, 50
	var events []object
	for i := range length {
		events = append(events, object{
			"at": i * 1e6, "lane": fmt.Sprint("n", i/4%5), "to": fmt.Sprint("n", i%3), "identity": fmt.Sprint("user/", i/4%500),
			"kind": []string{"start", "message", "", "stop"}[i%4], "text": fmt.Sprint("event ", i),
		})
	}
	url := tracePage(b.t, object{"title": "Long", "events": events, "reference": object{"events": events[:length-1]}})
	b.load(url)
	loaded := b.scriptTime()
	must(b.t, b.Keys(strings.Repeat(kb.ArrowLeft, presses)))
	perStep := (b.scriptTime() - loaded) / presses
	b.sees(selected, fmt.Sprint("event ", length-1-presses))
	rows := value[int](b, `document.querySelectorAll(".row").length`)
	b.t.Logf("script time: %v to load, %v per step; %d rows in the document", loaded, perStep, rows)
	if loaded > 2*time.Second || perStep > 50*time.Millisecond || rows > 50 {
		b.t.Error("want at most 2s to load, 50ms per step and 50 rows")
	}
}
