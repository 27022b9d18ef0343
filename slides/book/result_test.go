//go:build integration

package book_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/protocluster/workshop/slides/book"
	"github.com/protocluster/workshop/tools/browser"
)

// inView returns a condition that holds if nothing hides any part of the element.
func inView(selector string) string {
	return fmt.Sprintf(`[$(%q)].every((e) => {
		const box = e?.getBoundingClientRect(), shows = (x, y) => e.contains(document.elementFromPoint(x, y));
		return box && shows(box.left + 2, box.top + 2) && shows(box.right - 2, box.bottom - 2);
	})`, selector)
}

// checkSizes makes Lease's failing verdict arrive at its page, on two laptops and in half of their windows.
func checkSizes(t *testing.T, tab *browser.Tab, url string, clone *os.Root) {
	t.Helper()
	const file = ".workshop/verdicts/4.15.json"
	saved, err := clone.ReadFile(file)
	must(t, err)
	defer put(t, clone, file, string(saved))
	complete := strings.Replace(string(saved), `"report":{`, `"report":{"got":"false","want":"true",`, 1) // Lease reports no values.
	const positions = `JSON.stringify(all("article > *").map((e) => e.getBoundingClientRect()))`
	for _, size := range [][2]int64{{683, 650}, {720, 900}, {1366, 650}, {1440, 900}} {
		t.Logf("at %d×%d", size[0], size[1])
		must(t, clone.Remove(file))
		must(t, tab.Resize(size[0], size[1]))
		for _, lesson := range []string{"chapters/chapter1/01_first/", lease} {
			must(t, tab.Load(url+"/"+lesson))
			await(t, tab, `$("#Result h2") && all("article pre").every((code) => code.scrollWidth <= code.clientWidth)`)
		}
		before, err := browser.Value[string](tab, `scrollTo(0, 500), `+positions)
		must(t, err)
		put(t, clone, file, complete)
		await(t, tab, `$("#Explanation dd") && `+inView("#Explanation"))
		await(t, tab, `all("#Explanation :is(p, dd)").every((e) => getComputedStyle(e).fontSize === getComputedStyle($("article")).fontSize)`)
		await(t, tab, fmt.Sprintf(`%s === %q && !$("#Tests").open && !$("#Output").open`, positions, before))
	}
}

func TestBrowser_ShowsSavedResults(t *testing.T) {
	clone := newCourse(t)
	handler, err := book.Handler(clone)
	must(t, err)
	tab, url := openTab(t, handler, browser.Screen{Width: 1366, Height: 650})

	// Earlier releases saved only these fields.
	put(t, clone, ".workshop/verdicts/1.1.json", `{"passed":false,"time":"2026-12-31T20:30:15Z","summary":"0 of 1 tests pass","output":"got:  7"}`)
	must(t, tab.Load(url+"/"+lesson))
	await(t, tab, `$("#Result[data-state=failing]")?.innerText.includes("got:  7")`)
	put(t, clone, ".workshop/verdicts/1.1.running", "")
	await(t, tab, `$("#Result h2").innerText === "Running the tests…"`)

	put(t, clone, "chapters/chapter4/walletlab/SECOND.md", "# The lab")
	put(t, clone, ".workshop/verdicts/wallet-lab-kill.html", "the trace")
	put(t, clone, ".workshop/verdicts/wallet-lab.json", `{"scenarios": [{"name": "kill", "state": "failing", "summary": "$1 lost"}]}`)
	must(t, tab.Load(url+"/chapters/chapter4/walletlab/SECOND.html"))
	await(t, tab, `$("#Result").innerText.includes("$1 lost")`)
	must(t, tab.Click(".scenario summary"))
	await(t, tab, `$('.scenario [href$="lesson=wallet-lab-kill"]').checkVisibility()`)
}

func TestBrowser_ArrowsScrollCodeThatWasClicked(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, lesson+"README.md", "# Ask\n\n```text\n"+strings.Repeat("wide", 100)+"\n```")
	put(t, clone, "chapters/capstone/README.md", "# Capstone")
	handler, err := book.Handler(clone)
	must(t, err)
	tab, url := openTab(t, handler, browser.Screen{Width: 600, Height: 650})
	must(t, tab.Load(url+"/"+lesson))
	click := func(selector string) {
		corner, err := browser.Value[browser.Point](tab, fmt.Sprintf(`(({ x, y }) => ({ X: x, Y: y }))($(%q).getBoundingClientRect())`, selector))
		must(t, err)
		must(t, tab.Mouse(browser.Point{X: corner.X + 30, Y: corner.Y + 20}))
	}
	click("article pre")
	must(t, tab.Keys(arrowRight))
	await(t, tab, `$("article pre")?.scrollLeft > 0`)
	click("h1")
	must(t, tab.Keys(arrowRight))
	await(t, tab, `$("h1").innerText === "Capstone"`)
}
