// Package browser drives a real browser for end-to-end tests of the web pages.
package browser

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"sync"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"
)

// A Screen describes the emulated display and browser settings.
type Screen struct {
	Width, Height int64
	Dark          bool
	NoJavaScript  bool
	Before        string // JavaScript to run before each page's own scripts
}

// A Tab is a browser tab. It is not safe for concurrent use.
type Tab struct {
	ctx context.Context //nolint:containedctx // chromedp identifies a tab by its context.

	mu       sync.Mutex
	messages []string // console output; guarded by mu
}

// Find returns the path of the browser: $CHROMIUM if set, or else the first Chromium or
// Chrome in $PATH.
func Find() (string, error) {
	if program := os.Getenv("CHROMIUM"); program != "" {
		return program, nil
	}
	for _, name := range []string{"chromium", "chromium-browser", "google-chrome", "google-chrome-stable"} {
		if program, err := exec.LookPath(name); err == nil {
			return program, nil
		}
	}
	return "", errors.New("browser: Chromium not found; install it (apt-get install chromium) or set CHROMIUM to its path")
}

// Open starts a browser with one empty tab. The browser exits when the returned function
// is called or ctx is done.
func Open(ctx context.Context, screen Screen) (tab *Tab, closeTab func(), err error) {
	program, err := Find()
	if err != nil {
		return nil, nil, err
	}
	// The sandbox does not work as root, and the browser loads only pages served by the
	// tests.
	ctx, end := chromedp.NewExecAllocator(ctx, chromedp.ExecPath(program), chromedp.Headless, chromedp.NoSandbox)
	ctx, cancel := chromedp.NewContext(ctx)
	closeTab = func() {
		cancel()
		end()
	}
	tab = &Tab{ctx: ctx}
	if err := tab.begin(screen); err != nil {
		closeTab()
		return nil, nil, fmt.Errorf("browser: start %s: %w", program, err)
	}
	return tab, closeTab, nil
}

// Another opens a new tab in the same browser. Call the returned function to close it.
func (t *Tab) Another(screen Screen) (tab *Tab, closeTab func(), err error) {
	ctx, cancel := chromedp.NewContext(t.ctx)
	tab = &Tab{ctx: ctx}
	if err := tab.begin(screen); err != nil {
		cancel()
		return nil, nil, fmt.Errorf("browser: open another tab: %w", err)
	}
	return tab, cancel, nil
}

func (t *Tab) begin(screen Screen) error {
	if err := chromedp.Do(t.ctx, chromedp.Navigate("about:blank")); err != nil {
		return err
	}
	console := chromedp.Console(t.ctx)
	go func() { // exits when the browser does
		for m, err := range console {
			if err != nil {
				return
			}
			t.mu.Lock()
			t.messages = append(t.messages, fmt.Sprintf("%s: %s %s", m.Type, m.Text, m.URL))
			t.mu.Unlock()
		}
	}()
	_, err := chromedp.Call(t.ctx, performance.Enable, performance.EnableParams{TimeDomain: performance.EnableTimeDomainThreadTicks})
	err = errors.Join(err, t.Resize(screen.Width, screen.Height))
	if screen.NoJavaScript {
		_, off := chromedp.Call(t.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
		err = errors.Join(err, off)
	}
	if screen.Before != "" {
		_, add := chromedp.Call(t.ctx, page.AddScriptToEvaluateOnNewDocument,
			page.AddScriptToEvaluateOnNewDocumentParams{Source: screen.Before})
		err = errors.Join(err, add)
	}
	return errors.Join(err, t.Scheme(screen.Dark))
}

// Resize sets the size of the viewport.
func (t *Tab) Resize(width, height int64) error {
	_, err := chromedp.Call(t.ctx, emulation.SetDeviceMetricsOverride,
		emulation.SetDeviceMetricsOverrideParams{Width: width, Height: height, DeviceScaleFactor: 1})
	return err
}

// Scheme switches between the dark and light color schemes.
func (t *Tab) Scheme(dark bool) error {
	scheme := "light"
	if dark {
		scheme = "dark"
	}
	features := []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}}
	_, err := chromedp.Call(t.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: features})
	return err
}

// Load navigates to url and waits for the page to load.
func (t *Tab) Load(url string) error { return chromedp.Do(t.ctx, chromedp.Navigate(url)) }

// Keys types the given keys.
func (t *Tab) Keys(keys string) error { return chromedp.Do(t.ctx, chromedp.KeyEvent(keys)) }

// Click clicks the first element that matches a CSS selector, provided that it is
// visible. It finds and clicks the element in one step, because the page may replace it
// at any time.
func (t *Tab) Click(selector string) error {
	fault, err := Value[string](t, fmt.Sprintf(click, selector))
	if err == nil && fault != "" {
		err = fmt.Errorf("browser: click %s: %s", selector, fault)
	}
	return err
}

// click is a script that clicks an element. It returns an error message, or "" on
// success.
const click = `(() => {
	const e = document.querySelector(%q);
	if (!e) return "no such element";
	e.scrollIntoView({block: "center"});
	const r = e.getBoundingClientRect(), top = document.elementFromPoint(r.left + r.width / 2, r.top + r.height / 2);
	if (!e.contains(top)) return "the element is hidden or covered by: " + (top && top.outerHTML.slice(0, 200));
	e.click();
	return "";
})()`

// Picture returns a PNG screenshot of the tab.
func (t *Tab) Picture() ([]byte, error) { return chromedp.Run(t.ctx, chromedp.CaptureScreenshot()) }

// ScriptTime returns the CPU time used by the page's scripts so far. Unlike elapsed time,
// it is not affected by other load on the machine.
func (t *Tab) ScriptTime() (time.Duration, error) {
	m, err := chromedp.Call(t.ctx, performance.GetMetrics, cdp.Empty{})
	for _, m := range m.Metrics {
		if m.Name == "ScriptDuration" {
			return time.Duration(m.Value * float64(time.Second)), nil
		}
	}
	return 0, errors.Join(err, errors.New("browser: the ScriptDuration metric is missing"))
}

// Console returns the page's console messages so far.
func (t *Tab) Console() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return append([]string(nil), t.messages...)
}

// Value evaluates a JavaScript expression and returns its value, waiting for it if it is
// a promise.
func Value[T any](t *Tab, expression string) (T, error) {
	return chromedp.Run(t.ctx, chromedp.Evaluate[T](expression, chromedp.EvalAwaitPromise))
}
