//go:build integration

package browser_test

import (
	"fmt"
	"net/http"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/tools/browser"
)

// TestInspector diagnoses four faults as an operator would, from the name of an identity alone.
func TestInspector(t *testing.T) {
	stuck := processtest.Build(t, root, "./cmd/member/testdata/stuck")
	startService(t, stuck, "-name", "m2", "-ledger")
	urls := startService(t, stuck, "-name", "m1", "-dashboard", "127.0.0.1:0")
	post(t, urls["api"]+"stage")
	b := openTab(t, browser.Screen{Width: 1280, Height: 900})
	b.load(urls["dashboard"] + "?q=order/1")
	b.await("the link to the inspector", `document.getElementById('found-inspect').href.includes('order')`)
	b.save("inspector-link.png")
	follow(b, "#found-inspect")

	for name, want := range map[string]string{
		"order/1":      "1 posted call from it is parked. main.Charge to wallet/ada: it failed 2 times, and waits for an operator: the wallet is frozen",
		"order/2":      "2 posted calls from it are blocked. main.Charge to courier/carl: the receiver can't start",
		"courier/carl": `unknown field "Rating"`,
		"report/daily": "The handler of main.Render is slow",
		"ledger/main":  "The database is slow: saving after main.Charge",
		"ordr/1":       "No member hosts kind ordr",
	} {
		search(b, name, "#search button")
		reloadUntil(b, "#findings", want)
		b.save("inspector-" + strings.ReplaceAll(name, "/", "-") + ".png")
	}
	search(b, "order/", "#search button[formaction]")
	follow(b, `a[href="inspect?id=order%2F3"]`)
	if state := b.text("pre"); !strings.Contains(state, "injected") || strings.Contains(b.text("title"), "injected") {
		t.Errorf("state = %q and title = %q, want the script as text", state, b.text("title"))
	}

	search(b, "order/1", "#search button")
	if !value[bool](b, `(() => {
		const row = document.querySelector('.retry').closest('tr'), cell = row.cells[3], text = cell.textContent
		cell.textContent = 'github.com/example/shop/internal/billing.ChargeRequest'
		const fits = row.querySelector('summary').getBoundingClientRect().right <= row.closest('.scroll').getBoundingClientRect().right + 1 &&
			row.querySelector('.wide').getBoundingClientRect().right <= row.querySelector('.actions').getBoundingClientRect().left + 1
		cell.textContent = text
		return fits
	})()`) {
		t.Error("Retry and Drop are clipped, or cover the reason, in a row with a long type name")
	}

	post(t, urls["api"]+"thaw")
	follow(b, `nav a[href=parked]`)
	b.save("inspector-parked.png")
	follow(b, "#retry-all")
	reloadUntil(b, "#findings", "1 posted call will be retried")
	search(b, "order/1", "#search button")
	reloadUntil(b, "#findings", "No problem was found")

	follow(b, `nav a[href=inspect]`)
	value[bool](b, `(document.querySelector('details').open = true, document.querySelector('[name=confirm]').value = 'mailer', true)`)
	scheme(b, true)
	b.save("inspector-kinds.png")
	follow(b, "button.danger")
	reloadUntil(b, "#findings", "Dropped 2 posted calls")
	checkConsole(t, b)

	admin := exec.CommandContext(t.Context(), stuck, "admin", "inspect", "order/2") // finds a member by itself
	admin.Dir = filepath.Dir(stuck)
	if out, err := admin.CombinedOutput(); err != nil || !strings.Contains(string(out), "the receiver can't start") {
		t.Errorf("admin inspect printed %s and returned %v, want the receiver's failure", out, err)
	}
}

func post(t *testing.T, url string) {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodPost, url, http.NoBody)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		t.Fatalf("POST %s = %s", url, response.Status)
	}
}

// follow clicks an element, and waits for the page that it leads to.
func follow(b *tab, selector string) {
	b.t.Helper()
	value[bool](b, `window.previous = true`)
	if err := b.Click(selector); err != nil {
		b.t.Fatal(err)
	}
	ticks := time.NewTicker(20 * time.Millisecond)
	defer ticks.Stop()
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); <-ticks.C {
		if loaded, _ := browser.Value[bool](b.Tab, `!window.previous && document.readyState === 'complete'`); loaded {
			return // the script fails while the page is being replaced
		}
	}
	b.t.Fatalf("clicking %s loaded no page", selector)
}

func search(b *tab, text, button string) {
	b.t.Helper()
	value[string](b, fmt.Sprintf(`document.getElementById('q').value = %q`, text))
	follow(b, button)
}

// reloadUntil refreshes the page until an element contains want.
func reloadUntil(b *tab, selector, want string) {
	b.t.Helper()
	for deadline := time.Now().Add(waitTimeout); !strings.Contains(b.text(selector), want); follow(b, ".heading span a") {
		if b.settle(200 * time.Millisecond); time.Now().After(deadline) {
			b.t.Fatalf("%s = %q, want it to contain %q", selector, b.text(selector), want)
		}
	}
}
