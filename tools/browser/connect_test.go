//go:build integration

package browser_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os/exec"
	"strconv"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/tools/browser"
)

// startGateways starts four members that allow origin to call /open/, and returns them by URL.
func startGateways(t *testing.T, origin string) map[string]*processtest.Process {
	t.Helper()
	program := processtest.Build(t, root, "./pkg/protocluster/cluster/gateway/testdata/member")
	seed, members := httptest.NewServer(nil), map[string]*processtest.Process{}
	seed.Close() // only its free port is needed
	for range 4 {
		member := processtest.Start(t, exec.Command(program, seed.Listener.Addr().String(), origin))
		members[member.Expect(t.Context(), `(?m)^(http://\S+)\n`)[1]] = member
	}
	for _, member := range members { // until all views agree, the counter may move and lose its total
		member.Expect(t.Context(), `(?m)^ready$`)
	}
	return members
}

// startBreakingProxy returns the URL of a proxy for gateway. It passes on every POST and counts
// it in posts, but closes the connection instead of responding to the second.
func startBreakingProxy(t *testing.T, gateway string, posts *atomic.Int32) string {
	t.Helper()
	target, err := url.Parse(gateway)
	if err != nil {
		t.Fatal(err)
	}
	forward := httputil.NewSingleHostReverseProxy(target)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method == http.MethodPost && posts.Add(1) == 2 {
			forward.ServeHTTP(httptest.NewRecorder(), r)
			panic(http.ErrAbortHandler)
		}
		forward.ServeHTTP(w, r)
	}))
	t.Cleanup(proxy.Close)
	return proxy.URL
}

// proxyError responds like a proxy that has not passed on the request. Its JSON has a code that is
// not one of Connect's.
func proxyError(w http.ResponseWriter, r *http.Request) {
	status, _ := strconv.Atoi(r.PathValue("status"))
	w.WriteHeader(status)
	_, _ = fmt.Fprintf(w, map[string]string{"html": "<h1>%d</h1>", "json": `{"code":%d}`}[r.PathValue("format")], status)
}

// TestConnect calls the HTTP gateway from curl and from web pages, while members fail.
func TestConnect(t *testing.T) {
	t.Run("script", testScript)
	pages := http.NewServeMux()
	pages.HandleFunc("/", func(w http.ResponseWriter, _ *http.Request) { _, _ = fmt.Fprint(w, "<p>Shop") })
	pages.HandleFunc("/proxy/{status}/{format}", proxyError)
	site := httptest.NewServer(pages)
	defer site.Close()
	members := startGateways(t, site.URL)
	var first, host string
	for first = range members {
		break
	}
	out, err := exec.CommandContext(t.Context(), "curl", "-sS", "-H", "Content-Type: application/json", "-H", "Grain-Identity: Zoë",
		"-d", `{"count": 1}`, first+"/counter.Counter/Add").CombinedOutput()
	if _, scanErr := fmt.Sscanf(string(out), `{"total":"1","note":%q}`+"\n", &host); err != nil || scanErr != nil {
		t.Fatalf("curl printed %q (errors: %v, %v), want a total of 1", out, err, scanErr)
	}
	b := openTab(t, browser.Screen{Width: 800, Height: 600})
	check := func(what, body, want string) {
		t.Helper()
		if got := value[string](b, fmt.Sprintf(`(async (gateway) => { %s })(%q).catch((e) => e.code ?? e.name)`, body, first)); got != want {
			t.Fatalf("%s: got %q, want %q", what, got, want)
		}
	}
	b.load(site.URL)
	const post = `await fetch(gateway + "/counter.Counter/Add", { method: "POST", body: '{"count": 100}', mode: %q,
		headers: { "Content-Type": "application/json", "Grain-Identity-Bin": "Wm/Dqw" } }); return "sent"`
	check("CORS off", fmt.Sprintf(post, "cors"), "TypeError")
	check("CORS off, without a preflight", fmt.Sprintf(post, "no-cors"), "sent")
	check("CORS on", `window.grain = await import(gateway + "/open/grain.js");
		return (await grain.call("counter.Counter/Add", "Zoë", { count: 1 })).total`, "2")
	check("an error", `return grain.call("counter.Counter/Add", "Zoë", { cuont: 1 }).catch((e) => e.code + e.notExecuted)`, "invalid_argumenttrue")
	check("a permanent stream error", `await grain.watch("counter.Counter/Watch", "").next()`, "invalid_argument")

	check("a stream's request is too large", `await grain.watch("counter.Counter/Watch", "1", { text: "x".repeat(4.1 * 2 ** 20) },
		{ onRetry: () => { throw new RangeError() } }).next()`, "resource_exhausted")

	for status, want := range map[int]string{
		400: "internal", 401: "unauthenticated", 403: "permission_denied", 404: "unimplemented", 413: "resource_exhausted", 418: "unknown",
		429: "unavailable", 500: "unavailable", 502: "unavailable", 503: "unavailable", 504: "unavailable",
	} {
		for _, format := range []string{"html", "json"} {
			check(fmt.Sprintf("a proxy's status %d in %s", status, format),
				fmt.Sprintf(`await grain.call("%d/%s", "1", {}, { server: "/proxy" })`, status, format), want)
		}
	}
	check("a proxy rejects a stream", `await grain.watch("401/html", "1", {},
		{ servers: ["/proxy"], onRetry: () => { throw new RangeError() } }).next()`, "unauthenticated")

	// Chromium resends a POST if a reused connection breaks. Plain-HTTP pages have no randomUUID.
	for _, row := range []struct{ name, options, want string }{
		{"a generated key", ``, "1 2 3"},
		{"the page's own key", `headers: { "idempotency-key": "k" }`, "1 1 1"},
		{"no key", `autoKey: false`, "1 3 4"},
	} {
		var posts atomic.Int32
		check("a broken connection with "+row.name, fmt.Sprintf(`delete Crypto.prototype.randomUUID;
			const options = { server: %q, %s };
			const add = async () => (await grain.call("counter.Counter/Add", %q, { count: 1 }, options)).total;
			return [await add(), await add(), await add()].join(" ")`,
			startBreakingProxy(t, first, &posts)+"/open", row.options, row.name), row.want)
		if got := posts.Load(); got != 4 {
			t.Fatalf("with %s, the browser sent %d requests for 3 calls, want 4", row.name, got)
		}
	}

	var others []string
	for url := range members {
		if url != host {
			others = append(others, url)
		}
	}
	check("watch", fmt.Sprintf(`Object.assign(window, { plain: [], cursor: [], retries: 0 });
		const servers = [%q, %q, %q].map((url) => url + "/open"), method = "counter.Counter/Watch";
		(async () => { for await (const m of grain.watch(method, "Zoë", {}, { servers, onRetry: () => retries++ })) plain.push(m) })();
		(async () => { for await (const m of grain.watch(method, "Zoë", (last) => (window.after = last, {}), { servers })) cursor.push(m) })();
		return ""`, others[0], others[1], others[2]), "")
	b.await("the first messages", `plain[0].total === "2" && cursor[0].total === "2"`)
	members[host].Kill()
	b.await("the streams to follow the grain without a new connection",
		`plain[1].note !== plain[0].note && retries === 0 && cursor[1].note !== cursor[0].note && after.total === "2"`)
	for i, signal := range []syscall.Signal{syscall.SIGKILL, syscall.SIGSTOP} {
		value[int](b, `retries = plain.length = cursor.length = 0`)
		_ = members[others[i]].Signal(signal)
		b.await(fmt.Sprintf("the stream to move to another member after its gateway was %v", signal), `retries > 0 && plain.length > 0`)
	}
}
