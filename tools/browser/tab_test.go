//go:build integration

package browser_test

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/protocluster/workshop/tools/browser"
)

// tab wraps a browser.Tab with methods that fail the test on error.
type tab struct {
	*browser.Tab

	t *testing.T
}

func openTab(t *testing.T, screen browser.Screen) *tab {
	t.Helper()
	b, closeTab, err := browser.Open(t.Context(), screen)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(closeTab)
	return &tab{Tab: b, t: t}
}

func (b *tab) load(url string) {
	b.t.Helper()
	if err := b.Load(url); err != nil {
		b.t.Fatal(err)
	}
}

// await polls a JavaScript expression until it is true.
func (b *tab) await(what, expression string) {
	b.t.Helper()
	script := fmt.Sprintf(`new Promise((done) => {
		const end = Date.now() + %d;
		const look = () => { let ok = false; try { ok = !!(%s) } catch {} if (ok || Date.now() > end) done(ok); else setTimeout(look, 20); };
		look();
	})`, waitTimeout.Milliseconds(), expression)
	if ok, err := browser.Value[bool](b.Tab, script); err != nil || !ok {
		body, _ := browser.Value[string](b.Tab, "document.body.innerText")
		b.save("failed.png")
		b.t.Fatalf("timed out after %v waiting for %s (error: %v); page text:\n%s", waitTimeout, what, err, body)
	}
}

func (b *tab) text(selector string) string {
	return value[string](b, fmt.Sprintf(`document.querySelector(%q)?.textContent ?? ""`, selector))
}

func value[T any](b *tab, expression string) T {
	b.t.Helper()
	v, err := browser.Value[T](b.Tab, expression)
	if err != nil {
		b.t.Fatalf("%s: %v", expression, err)
	}
	return v
}

func (b *tab) scriptTime() time.Duration {
	b.t.Helper()
	d, err := b.ScriptTime()
	if err != nil {
		b.t.Fatal(err)
	}
	return d
}

// save stores a screenshot in the artifacts directory and returns its path.
func (b *tab) save(name string) string {
	b.t.Helper()
	png, err := b.Picture()
	if err != nil {
		b.t.Fatal(err)
	}
	return keep(b.t, name, png)
}

func keep(t *testing.T, name string, data []byte) string {
	t.Helper()
	folder := os.Getenv("ARTIFACTS")
	if folder == "" {
		folder = filepath.Join(root, ".bin", "artifacts")
	}
	if err := os.MkdirAll(folder, 0o755); err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(folder, name)
	if err := os.WriteFile(path, data, 0o644); err != nil {
		t.Fatal(err)
	}
	t.Logf("saved %s, %d bytes", path, len(data))
	return path
}

// settle waits for d, to let animations finish.
func (b *tab) settle(d time.Duration) {
	b.t.Helper()
	value[bool](b, fmt.Sprintf(`new Promise((done) => setTimeout(() => done(true), %d))`, d.Milliseconds()))
}
