//go:build integration

package browser_test

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/protocluster/workshop/tools/browser"
)

// testScript runs grain.js against a server that echoes headers. Its streams break after one message.
func testScript(t *testing.T) {
	mux := http.NewServeMux()
	mux.Handle("/", http.FileServer(http.Dir(filepath.Join(root, "pkg/protocluster/cluster/gateway"))))
	mux.HandleFunc("/proxy/{status}/{format}", proxyError)
	mux.HandleFunc("/echo/{header}", func(w http.ResponseWriter, r *http.Request) {
		_, _ = fmt.Fprintf(w, `{"result":%q}`+"\n", r.Header.Values(r.PathValue("header")))
	})
	mux.HandleFunc("/pause/{status}/{header}/{value}", func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set(r.PathValue("header"), r.PathValue("value"))
		if r.PathValue("status") == "503" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	})
	site := httptest.NewServer(mux)
	defer site.Close()
	b := openTab(t, browser.Screen{Width: 800, Height: 600})
	b.load(site.URL)
	const prelude = `const { call, watch, GrainError } = await import("/grain.js");
		const echo = async (header, options) => (await call("echo/" + header, "1", {}, options)).result.join();
		const stream = (options) => watch("echo/Authorization", "1", {}, options);
		const next = async (s) => (await s.next()).value.join();
		const onRetry = () => { throw new RangeError() };
		const firstPause = (path) => new Promise((resolve) => {
			const { random } = Math, timer = setTimeout;
			const onRetry = () => {
				Math.random = () => 0.5;
				globalThis.setTimeout = (_, ms) => { Math.random = random; globalThis.setTimeout = timer; resolve(String(ms)) };
			};
			watch("pause/" + path, "1", {}, { onRetry }).next();
		});
		let n = 0;`
	for _, row := range []struct{ name, script, want string }{
		{"a function", `return echo("Authorization", { headers: () => ({ Authorization: "a" }) })`, "a"},
		{"a promise", `return echo("Authorization", { headers: Promise.resolve([["Authorization", "a"]]) })`, "a"},
		{"a function's key", `return echo("Idempotency-Key", { headers: async () => ({ "Idempotency-Key": "k" }) })`, "k"},
		{"a function's identity", `return echo("Grain-Identity", { headers: () => ({ "Grain-Identity": "2" }) })`, "1"},
		{"a function that fails a call", `return echo("A", { headers: onRetry }).catch((e) => e.code + e.notExecuted)`, "unavailabletrue"},
		{"each attempt", `const s = stream({ headers: async () => ({ Authorization: ++n }) }); return await next(s) + await next(s)`, "12"},
		{"a function that fails once", `return next(stream({ headers: () => n++ ? { Authorization: "a" } : onRetry() }))`, "a"},
		{"a function that ends a stream", `await next(stream({ onRetry, headers() { throw new GrainError({ code: "unauthenticated" }) } }))`,
			"unauthenticated"},
		{"an abort while waiting", `const stop = new AbortController();
			await next(stream({ signal: stop.signal, headers: () => new Promise(() => stop.abort(new EvalError())) }))`, "EvalError"},
		{"a proxy's 413 for a stream", `await watch("proxy/413/html", "1", {}, { onRetry }).next()`, "resource_exhausted"},
		{"a lost reply after other failures", `return next(stream({ headers() {
				if (++n <= 4) throw new GrainError({ code: n < 4 ? "unavailable" : "unknown" });
				return { Authorization: "a" };
			} }))`, "a"},
		{"a crowd's pause", `return firstPause("200/Grain-Reconnect-Within-Ms/5000")`, "2500"},
		{"a lone viewer's pause", `return firstPause("200/Grain-Reconnect-Within-Ms/0")`, "75"},
		{"the pause after a refusal", `return firstPause("503/Retry-After/1")`, "1500"},
	} {
		script := fmt.Sprintf(`(async () => { %s %s })().catch((e) => e.code ?? e.name)`, prelude, row.script)
		if got := value[string](b, script); got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}
