//go:build integration

package book_test

import (
	"flag"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/slides/book"
	"github.com/protocluster/workshop/tools/browser"
)

var picture = flag.String("picture", "", "write a screenshot of a failing lesson to this `file`")

const (
	lease      = "chapters/chapter4/15_lease/"
	arrowRight = "\u0303" // as chromedp encodes the key
)

func TestBrowser_FollowsLesson(t *testing.T) {
	clone, workshop := newClone(t)
	handler, err := book.Handler(clone)
	must(t, err)
	tab, url := openTab(t, handler, browser.Screen{Width: 1440, Height: 900})
	must(t, tab.Load(url+"/"+lease))
	await(t, tab, `$("#Result").innerText.includes("workshop watch lease")`)

	workshop("test", "lease")
	await(t, tab, `$("#Result[data-state=failing] #Explanation")?.innerText.includes("n1")`)
	checkSizes(t, tab, url, clone)
	must(t, tab.Load(url+"/"+lease))
	await(t, tab, `$("#Section")?.innerText.includes($($("#Section").hash).innerText) && $("#Trace") && $("#Steps li")`)
	await(t, tab, `$("[aria-current]").dataset.state === "failing" && $("#Compare").innerText === ""`)
	checkTrace(t, tab)
	if *picture != "" {
		png, err := tab.Picture()
		must(t, err)
		must(t, os.WriteFile(*picture, png, 0o600))
	}

	const visibleHints = `all(".hint > summary").filter((s) => s.checkVisibility()).length`
	await(t, tab, visibleHints+" === 1")
	must(t, tab.Click(`#Result [href="#hints"]`))
	await(t, tab, visibleHints+" === 2")

	solution, err := clone.ReadFile("solutions/chapter4/15_lease/lease.go")
	must(t, err)
	put(t, clone, lease+"lease.go", string(solution)+"\n// <b>mine</b>\n")
	workshop("test", "lease")
	await(t, tab, `$("#Result[data-state=passed]") && !$("#Trace") && $("[aria-current]").dataset.state === "passed"`)
	await(t, tab, `all(".differs pre").map((code) => code.innerText.trim()).join() === "// <b>mine</b>,"`)
	must(t, tab.Click(`#Result [href="#debrief"]`))
	await(t, tab, `$("#debrief ~ details").open && $("#Onward").href === $("a[rel=next]").href`)
	await(t, tab, visibleHints+" === 2") // The page was not reloaded.
}

// checkTrace follows the link to the trace.
func checkTrace(t *testing.T, tab *browser.Tab) {
	t.Helper()
	url, err := browser.Value[string](tab, `$("#Trace").href`)
	must(t, err)
	trace, closeTrace, err := tab.Another(browser.Screen{Width: 1366, Height: 650})
	must(t, err)
	defer closeTrace()
	must(t, trace.Load(url))
	await(t, trace, `origin === "null" && document.querySelector("#rows .row")?.checkVisibility()`)
}

func TestBrowser_ReadsExportOnPhone(t *testing.T) {
	out := t.TempDir()
	must(t, book.Export(t.Context(), openRoot(t, "../.."), filepath.Join(out, "prefix")))
	tab, url := openTab(t, http.FileServer(http.Dir(out)), browser.Screen{Width: 390, Height: 800, Dark: true})
	must(t, tab.Load(url+"/prefix/"))
	pages, err := browser.Value[[]string](tab, `all("#Contents a").map((a) => a.href)`)
	must(t, err)
	for _, page := range pages {
		must(t, tab.Load(page))
		await(t, tab, `all("img").every((image) => image.naturalWidth) && page.scrollWidth <= page.clientWidth`)
	}
	must(t, tab.Click("#Theme"))
	must(t, tab.Keys("/\blease")) // Unlike a keyboard, chromedp types the slash even though the page has consumed it.
	await(t, tab, `$("#Query").value === "lease" && $("#Matches a")?.href.includes("/prefix/`+lease+`")`)
	await(t, tab, `["released", "Leases", "ErrLease"].map((text) => wordStart("lease").test(text)).join() === "false,true,true"`)
	must(t, tab.Keys("\r"))
	await(t, tab, `$("h1").innerText.includes("Lease") && page.style.colorScheme === "light"`)
	must(t, tab.Keys(arrowRight))
	await(t, tab, `location.pathname.includes("failover")`)
	must(t, tab.Click("#Menu"))
	must(t, tab.Click(`[data-id="4.3"]`))
	await(t, tab, `$(".interactive iframe")?.style.scale < 1`)

	must(t, tab.Load(url+"/prefix/chapters/chapter4/19_whole/index.html"))
	await(t, tab, `all("article img").every((image) => image.naturalWidth && image.getBoundingClientRect().right <= page.clientWidth)`)
	must(t, tab.Click("#Menu"))
	must(t, tab.Click(`#Contents [href="#round-4-move"]`))
	await(t, tab, `location.hash === "#round-4-move" && !$("#Contents").matches(":popover-open")`)
}

// newClone returns a copy of the course, and a function that runs the workshop command in it.
func newClone(t *testing.T) (clone *os.Root, workshop func(args ...string)) {
	t.Helper()
	clone = openRoot(t, t.TempDir())
	for _, dir := range []string{"chapters", "docs", "exercises_test", "internal", "pkg", "slides", "solutions"} {
		must(t, os.CopyFS(filepath.Join(clone.Name(), dir), os.DirFS("../../"+dir)))
	}
	for to, from := range map[string]string{
		"go.mod": "go.mod", "go.sum": "go.sum", "README.md": "README.md",
		lease + "lease.go": "exercises_test/testdata/wrong/chapter4/15_lease/answers-arrive-in-order/lease.go",
	} {
		data, err := os.ReadFile("../../" + from)
		must(t, err)
		put(t, clone, to, string(data))
	}
	program := processtest.Build(t, "../..", "./cmd/workshop")
	return clone, func(args ...string) {
		cmd := exec.CommandContext(t.Context(), program, args...)
		cmd.Dir = clone.Name()
		out, err := cmd.CombinedOutput()
		t.Logf("workshop %s: %v\n%s", args, err, out)
	}
}

// openTab serves handler and starts a browser. Any message in its console fails the test.
func openTab(t *testing.T, handler http.Handler, screen browser.Screen) (tab *browser.Tab, url string) {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	tab, closeTab, err := browser.Open(t.Context(), screen)
	must(t, err)
	t.Cleanup(func() {
		for _, message := range tab.Console() {
			t.Errorf("console: %s", message)
		}
		closeTab()
	})
	return tab, server.URL
}

// await waits until the page has loaded and a condition holds.
func await(t *testing.T, tab *browser.Tab, condition string) {
	t.Helper()
	script := fmt.Sprintf(`new Promise((done) => {
		setTimeout(done, 20000, location.href);
		const look = () => document.readyState === "complete" && (%s) ? done("") : setTimeout(look, 20);
		look();
	})`, condition)
	stuckAt, err := browser.Value[string](tab, script)
	if err != nil { // The browser has left the page, so ask the new one.
		stuckAt, err = browser.Value[string](tab, script)
	}
	must(t, err)
	if stuckAt != "" {
		t.Fatalf("%s: timed out waiting for %s", stuckAt, condition)
	}
}
