package page

import (
	"embed"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"strings"
)

//go:embed static
var static embed.FS

const (
	maxViewers  = 64 // concurrent event streams
	maxSearches = 16

	style  = "text/css; charset=utf-8"
	script = "text/javascript; charset=utf-8"
)

// router returns the handler for the dashboard's routes.
func (p *Page) router() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", p.index)
	mux.HandleFunc("GET /events", p.events)
	mux.HandleFunc("GET /identity", p.identity)
	mux.HandleFunc("POST /login", p.login)
	p.routeConsole(mux)
	for name, kind := range map[string]string{
		"page.css": style, "nojs.css": style, "inspect.css": style, "icon.svg": "image/svg+xml",
		"page.js": script, "map.js": script, "charts.js": script, "lab.js": script, "shapes.js": script,
		"feed.js": script, "stream.js": script,
	} {
		mux.HandleFunc("GET /"+name, file(name, kind))
	}
	return http.NewCrossOriginProtection().Handler(mux)
}

// file returns a handler for one embedded file.
func file(name, kind string) http.HandlerFunc {
	text, err := static.ReadFile("static/" + name)
	return func(w http.ResponseWriter, r *http.Request) {
		if err != nil {
			http.NotFound(w, r)
			return
		}
		w.Header().Set("Content-Type", kind)
		w.Header().Set("Cache-Control", "no-cache")
		_, _ = w.Write(text) // the client may have disconnected
	}
}

// ServeHTTP implements [http.Handler].
func (p *Page) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"+
		" form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "same-origin") // with no-referrer, forms send a null Origin, which fails the cross-origin check
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
	switch {
	case p.config.Token == "" && !localHost(r.Host):
		http.Error(w, fmt.Sprintf("dashboard: host %q is not allowed; without a token, only loopback names such as "+
			"localhost are accepted", r.Host), http.StatusForbidden)
	case p.config.Token != "" && r.URL.Path != "/login" && !p.authorized(r):
		p.challenge(w, r)
	default:
		p.routes.ServeHTTP(w, r)
	}
}

// localHost reports whether a Host header is a loopback name or address. Any other name
// could be part of a DNS rebinding attack.
func localHost(host string) bool {
	name := host
	if h, _, err := net.SplitHostPort(host); err == nil {
		name = h
	}
	name = strings.TrimSuffix(strings.TrimPrefix(name, "["), "]")
	if strings.EqualFold(name, "localhost") {
		return true
	}
	address, err := netip.ParseAddr(name)
	return err == nil && address.IsLoopback()
}

// index serves the main page, including the fallback for browsers without JavaScript.
func (p *Page) index(w http.ResponseWriter, r *http.Request) {
	now, _ := p.now.Load()
	view := plainPage{snapshot: now, Query: query(r), Inspector: p.reporter.Config().Inspect}
	if view.Query != "" {
		view.Found, view.Fault = p.search(r, view.Query)
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	if view.Fault != nil {
		w.WriteHeader(view.Fault.status)
	}
	_ = p.pages.ExecuteTemplate(w, "page.html", view) // the client may have disconnected
}

// identity serves the search result for one identity as JSON.
func (p *Page) identity(w http.ResponseWriter, r *http.Request) {
	found, fault := p.search(r, query(r))
	if fault != nil {
		reply(w, fault.status, map[string]string{"error": fault.text})
		return
	}
	reply(w, http.StatusOK, found)
}

func query(r *http.Request) string { return strings.TrimSpace(r.URL.Query().Get("q")) }

func reply(w http.ResponseWriter, status int, value any) {
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(value) // the client may have disconnected
}
