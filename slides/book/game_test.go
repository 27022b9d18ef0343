//go:build integration

package book_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/protocluster/workshop/slides/book"
	"github.com/protocluster/workshop/tools/browser"
)

var gamePicture = flag.String("game-picture", "", "write a screenshot of the game to this `file`")

const (
	gamePage       = "slides/figures/adversary.html"
	adversaryTests = "exercises_test/chapter4/14_adversary"
)

// compareRuns repeats the runs of testdata/runs_test.go in the game, and returns those that differ.
const compareRuns = `runs.flatMap((want) => {
	const steps = (time) => Math.round(time * second);
	const faults = want.faults.map((f) => ({ kind: f.Kind, node: f.Node, peer: f.Peer, from: steps(f.From), until: steps(f.Until), by: steps(f.By) }));
	const run = simulate(designs[want.level], faults);
	const changes = (phases) => phases.flatMap((p) => p.status === "serving" ? [p.from, p.until] : []).filter((at) => at < want.end);
	const got = JSON.stringify([changes(run.n1), changes(run.n2), run.overlaps.length > 0]);
	if (got !== JSON.stringify([want.changes.n1 ?? [], want.changes.n2 ?? [], want.broken])) return got + ", want " + JSON.stringify(want);
	const reason = want.broken ? "" : whyItHolds(want.level, run);
	return /undefined|NaN/.test(reason) ? reason : [];
})`

func TestBrowser_GameAgreesWithGo(t *testing.T) {
	file := filepath.Join(t.TempDir(), "runs.json")
	testExercise(t, map[string]string{
		"exercises_test/internal/takeover/serving.go": "slides/book/testdata/serving.go",
		adversaryTests + "/runs_test.go":              "slides/book/testdata/runs_test.go",
	}, "-run=TestWriteRuns", "-runs="+file)
	runs, err := os.ReadFile(file)
	must(t, err)
	p := newPlayer(t, browser.Screen{Width: 1280, Height: 800})
	if n := ask[int](p, "(window.runs = %s).length", runs); n != 5000 {
		t.Fatalf("Go recorded %d runs, want 5000", n)
	}
	if differ := ask[[]string](p, compareRuns); len(differ) > 0 {
		t.Errorf("%d runs differ; the first is %s", len(differ), differ[0])
	}
}

func TestBrowser_GameIsWonWithMouse(t *testing.T) {
	winAll(newPlayer(t, browser.Screen{Width: 1280, Height: 800}))
}

// This test also covers the book's copy of the game, which runs in a sandbox.
func TestBrowser_GameIsWonWithFinger(t *testing.T) {
	handler, err := book.Handler(openRoot(t, "../.."))
	must(t, err)
	tab, url := openTab(t, handler, browser.Screen{Width: 360, Height: 740, Dark: true})
	must(t, tab.Load(url+"/"+gamePage))
	winAll(player{t, tab, tab.Touch})
}

// winAll wins the four levels, and runs the exercise's tests on the Go that it copied from them.
func winAll(p player) {
	source := "package adversary\n"
	advance := func() {
		p.t.Helper()
		p.expect("You broke it")
		await(p.t, p.tab, `$("run").querySelector(".overlap") && $("rerun").checkVisibility() && !$("rerun").querySelector(".overlap")`)
		await(p.t, p.tab, `document.documentElement.scrollWidth <= document.documentElement.clientWidth`)
		source += p.copied("#copy")
		p.press("#next")
	}
	p.press("#add .partition")
	p.expect("at most 3s of silence")
	p.drag("partition", "until", 12)
	advance()

	p.expect("counted to three at 5s")
	p.press("#add .pause")
	p.drag("pause", "until", 9)
	advance()

	p.expect("passed its deadline")
	p.press("#add .delay")
	p.drag("delay", "from", 0.5)
	for range 6 {
		p.press(`[aria-label="Increase by"]`)
	}
	advance()

	p.expect("ignored the late ok")
	p.press(".delay .remove")
	p.press("#add .pause")
	p.drag("pause", "until", 9)
	p.expect("The design holds")
	p.drag("pause", "from", 1.1)
	advance()
	p.expect("You broke all four")

	file := filepath.Join(p.t.TempDir(), "adversary.go")
	must(p.t, os.WriteFile(file, []byte(source), 0o600))
	out := testExercise(p.t, map[string]string{"chapters/chapter4/14_adversary/adversary.go": file}, "-v")
	check(p.t, out, "--- PASS: TestLease_Repairs4", "--- SKIP")
}

// pressInTurn plays each level with the next button, and raises one number until the design breaks. It does so for many
// lengths of the partition and the pause. It returns the number of games, or the first one that wins the wrong level.
const pressInTurn = `(() => {
	const [first, second, third] = $("add").children, state = () => document.body.dataset.state;
	function play(button, field, from) {
		button.click();
		const input = $("faults").lastChild.querySelector("[name=" + field + "]");
		for (let value = from; value <= 19 && state() === "holds"; value += 0.5) {
			input.value = value;
			input.onchange();
		}
		if (state() !== "won" || game.schedules.slice(game.level + 1).some((faults) => faults.length)) throw new Error(encode(game));
		$("next").click();
	}
	let games = 0;
	for (const partition of [7.5, 9, 12, 19]) for (const pause of [5, 9, 12, 18]) {
		load("");
		try {
			play(first, "until", partition);
			play(second, "until", pause);
			play(third, "by", 1);
			play(second, "until", pause);
		} catch (error) {
			return error.message;
		}
		games++;
	}
	return games + " games";
})()`

func TestBrowser_GameIsWonByPressingEachButtonInTurn(t *testing.T) {
	p := newPlayer(t, browser.Screen{Width: 1280, Height: 800})
	if got := ask[string](p, pressInTurn); got != "16 games" {
		t.Fatalf("a level was not won, or a later one was, at #%s", got)
	}
	p.expect("You broke all four")
	if link := p.copied("#share"); !strings.HasSuffix(link, "#level=1") {
		t.Errorf("the link from the last level is %s, want a new game", link)
	}
}

func TestBrowser_GameLeadsToCourse(t *testing.T) {
	p := newPlayer(t, browser.Screen{Width: 1280, Height: 800})
	p.press("#levels > :last-child")
	links := ask[[]string](p, `[...$("verdict").querySelectorAll("a")].filter((a) => a.checkVisibility()).map((a) => a.href)`)
	if len(links) == 0 {
		t.Error("the last level has no link")
	}
	for _, link := range links {
		_, err := os.Stat("../../" + strings.TrimPrefix(link, "https://github.com/protocluster/workshop/blob/main/"))
		must(t, err)
	}

	handler, err := book.Handler(openRoot(t, "../.."))
	must(t, err)
	tab, live := openTab(t, handler, browser.Screen{Width: 1280, Height: 800})
	p = player{t, tab, tab.Mouse}
	out := t.TempDir()
	must(t, book.Export(t.Context(), openRoot(t, "../.."), out))
	for _, root := range []string{live, fileURL(t, out)} {
		must(t, tab.Load(root+"/"+gamePage+"#level=5"))
		must(t, p.point(p.find("#course")))
		p.arrive(root + "/index.html")

		await(t, tab, `$(".game iframe")`)
		p.find(".game")
		await(t, tab, `$(".game iframe").style.height`)
		ask[bool](p, `$('a[href*="adversary.html"]').focus(), true`)
		must(t, tab.Keys("\t"))
		await(t, tab, `document.activeElement === $(".game iframe")`)
		must(t, tab.Keys("\t\t\t\t\r")) // the last level
		await(t, tab, `$('a[href$="#level=5"]')`)
		must(t, tab.Keys("\t\r"))
		p.arrive(root + "/chapters/chapter4/15_lease/index.html")
	}
}

func TestBrowser_GameIsPlayedWithKeyboard(t *testing.T) {
	p := newPlayer(t, browser.Screen{Width: 1280, Height: 800})
	must(t, p.tab.Keys(strings.Repeat("\t", 6)+"\r")) // past the five levels, to Partition
	must(t, p.tab.Keys(strings.Repeat(arrowRight, 30)))
	p.expect("You broke it")
	await(t, p.tab, `location.hash === "#level=1&1=partition,n1,registry,2.5,7.5"`)
}

func TestBrowser_GameDragsFaultOnTimeline(t *testing.T) {
	p := newPlayer(t, browser.Screen{Width: 1280, Height: 800})
	p.press("#add .partition")
	p.drag("partition", "until", 12)
	ask[bool](p, `addEventListener("pointerup", () => window.beforeRelease = $("reason").textContent, { capture: true }), true`)
	from, second := p.find("#run .fault"), ask[float64](p, `$("run").getBoundingClientRect().width / 20`)
	must(t, p.point(from, browser.Point{X: from.X + 3*second, Y: from.Y}))
	await(t, p.tab, `location.hash === "#level=1&1=partition,n1,registry,5.5,15"`)
	check(t, ask[string](p, "beforeRelease"), "Both serve at 10.2s", "7.2s")
}

func TestBrowser_GameKeepsAttackOnLaterFlaw(t *testing.T) {
	p := newPlayer(t, browser.Screen{Width: 1280, Height: 800})
	p.press("#add .pause")
	p.drag("pause", "until", 9)
	p.expect("told to stop")
	await(t, p.tab, `$("run").textContent.includes("stop waits")`)
	p.press("#add .partition")
	p.drag("partition", "until", 12)
	p.expect("kept for level 2")
	p.drag("pause", "until", 10)
	p.expect("level 2, which you have already won")
	p.press(".pause .remove")
	p.press("#next")
	p.expect("a paused server doesn't")
	p.expect("Both serve at 9s") // The second attack has not replaced the first.
}

func TestBrowser_GameLoadsLinks(t *testing.T) {
	p := newPlayer(t, browser.Screen{Width: 1280, Height: 600})
	const shared = "level=2&1=partition,n1,registry,3.5,12.5&2=pause,n1,2.5,10;partition,n1,registry,6.5,15.5"
	open := func(fragment string) { ask[string](p, "location.hash = %q", fragment) }
	for fragment, want := range map[string]string{
		"level=9": "damaged", "1=<img src=x>": "damaged", "1=constructor,n1,1,2": "damaged", "%E0%A4%A": "damaged",
		"1=pause,n1,3,2": "damaged", "1=pause,n1,1,21": "damaged", "1=pause,n3,1,2": "damaged", "1=delay,registry,n1,1,2": "damaged",
		"1=pause,n1,1,2" + strings.Repeat(";pause,n1,1,2", 6): "more than 6", strings.Repeat("1", 100_000): "too long",
	} {
		open(fragment)
		await(t, p.tab, fmt.Sprintf(`!$("problem").hidden && $("problem").innerText.includes(%q) && !document.images.length`, want))
		open(shared)
		await(t, p.tab, `$("problem").hidden`)
	}
	link := p.copied("#share")
	must(t, p.tab.Load("about:blank"))
	must(t, p.tab.Load(link))
	p.expect("Both serve at 10s")
	await(t, p.tab, `location.hash === "#level=2&2=pause,n1,2.5,10;partition,n1,registry,6.5,15.5"`) // without the answer to level 1
	if *gamePicture != "" {
		open(shared)
		await(t, p.tab, `game.schedules[0].length`)
		p.press("#levels button") // The picture gives away only the first level.
		ask[string](p, `document.querySelector("footer").style.display = "none"`)
		png, err := p.tab.Picture()
		must(t, err)
		must(t, os.WriteFile(*gamePicture, png, 0o600))
	}
}

func TestBrowser_GameFollowsReaderThroughExport(t *testing.T) {
	out := t.TempDir()
	must(t, book.Export(t.Context(), openRoot(t, "../.."), out))
	p := newPlayer(t, browser.Screen{Width: 1280, Height: 800})
	must(t, p.tab.Load(fileURL(t, filepath.Join(out, "index.html"))))
	await(t, p.tab, `$(".game iframe").style.height`)
	ask[bool](p, `$('a[href$="adversary.html"]').focus(), true`)
	must(t, p.tab.Keys("\t"))
	await(t, p.tab, `document.activeElement === $(".game iframe")`)
	must(t, p.tab.Keys("\t\r")) // the second level
	await(t, p.tab, `$('a[href$="#level=2"]')`)
	must(t, p.tab.Keys(strings.Repeat("\t", 9)+"\r")) // Copy Go
	p.press("h1")
	check(t, p.clipboard(), "func Break2", "Break1")
	must(t, p.tab.Load(fileURL(t, filepath.Join(out, "chapters/chapter4/14_adversary/index.html"))))
	await(t, p.tab, `$(".game iframe").src.endsWith("#level=2")`)
	p.find(".game") // The browser doesn't lay out a sandboxed frame until it is in view.
	await(t, p.tab, `$(".game iframe").style.height`)
}

// testExercise runs the exercise's tests with some files replaced or added, and returns their output.
func testExercise(t *testing.T, files map[string]string, args ...string) string {
	t.Helper()
	data, err := json.Marshal(map[string]any{"Replace": files})
	must(t, err)
	overlay := filepath.Join(t.TempDir(), "overlay.json")
	must(t, os.WriteFile(overlay, data, 0o600))
	args = append([]string{"test", "-C", "../..", "-count=1", "-vet=off", "-overlay", overlay, "./" + adversaryTests}, args...)
	out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput()
	if err != nil {
		t.Fatalf("go test: %v\n%s", err, out)
	}
	return string(out)
}

// A player plays the game with real pointer events.
type player struct {
	t     *testing.T
	tab   *browser.Tab
	point func(start browser.Point, path ...browser.Point) error
}

// newPlayer opens the game from its file, for a player with a mouse.
func newPlayer(t *testing.T, screen browser.Screen) player {
	t.Helper()
	tab, _ := openTab(t, http.NotFoundHandler(), screen)
	must(t, tab.Load(fileURL(t, "../../"+gamePage)))
	return player{t, tab, tab.Mouse}
}

func fileURL(t *testing.T, file string) string {
	t.Helper()
	file, err := filepath.Abs(file)
	must(t, err)
	return "file://" + filepath.ToSlash(file)
}

// ask evaluates a formatted expression in the page.
func ask[T any](p player, format string, args ...any) T {
	p.t.Helper()
	v, err := browser.Value[T](p.tab, fmt.Sprintf(format, args...))
	must(p.t, err)
	return v
}

// find scrolls to an element, and returns its center once that has been drawn.
func (p player) find(selector string) browser.Point {
	p.t.Helper()
	return ask[browser.Point](p, `(async (e) => {
		e.scrollIntoView({ block: "center" });
		await new Promise(requestAnimationFrame);
		await new Promise(requestAnimationFrame);
		const box = e.getBoundingClientRect();
		return { X: box.x + box.width / 2, Y: box.y + box.height / 2 };
	})(document.querySelector(%q))`, selector)
}

func (p player) press(selector string) {
	p.t.Helper()
	ask[bool](p, `addEventListener("click", () => window.clicked = true, { once: true }), window.clicked = false`)
	must(p.t, p.point(p.find(selector)))
	await(p.t, p.tab, "window.clicked")
}

// drag moves one end of the fault of a kind to a time in seconds.
func (p player) drag(kind, end string, to float64) {
	p.t.Helper()
	handle := fmt.Sprintf("#faults .%s [data-drag=%s]", kind, end)
	remaining := fmt.Sprintf("(%v - document.querySelector(%q).ariaValueNow)", to, handle)
	from, distance := p.find(handle), ask[float64](p, `%s / 20 * $("run").getBoundingClientRect().width`, remaining)
	must(p.t, p.point(from, browser.Point{X: from.X + distance/2, Y: from.Y}, browser.Point{X: from.X + distance, Y: from.Y}))
	await(p.t, p.tab, remaining+" === 0")
}

// arrive waits until the tab has loaded url.
func (p player) arrive(url string) {
	p.t.Helper()
	await(p.t, p.tab, fmt.Sprintf(`location.href === %q && document.readyState === "complete"`, url))
}

func (p player) expect(verdict string) {
	p.t.Helper()
	await(p.t, p.tab, fmt.Sprintf(`$("verdict").innerText.includes(%q)`, verdict))
}

// copied presses a button, and returns what is then in the clipboard.
func (p player) copied(button string) string {
	p.t.Helper()
	p.press(button)
	return p.clipboard()
}

func (p player) clipboard() string {
	p.t.Helper()
	ask[bool](p, `(window.pasted = document.body.appendChild(document.createElement("textarea"))).focus(), true`)
	must(p.t, p.tab.Paste())
	return ask[string](p, "pasted.remove(), pasted.value")
}
