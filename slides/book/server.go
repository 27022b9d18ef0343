package book

import (
	"encoding/json"
	"errors"
	"io/fs"
	"net"
	"net/http"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/verdict"
)

// Content security policies. The book's own pages state the rest of theirs in a meta element, which an export keeps.
const (
	pagePolicy  = "frame-ancestors 'none'"
	imagePolicy = "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src data:; font-src data:"
	framePolicy = "sandbox allow-scripts; default-src 'none'; script-src 'unsafe-inline'; style-src 'unsafe-inline'; img-src data:"
)

const refusal = `The book answers only at localhost or a loopback address.
If this is your own proxy or hosted editor, start the book with its host name: go tool workshop book -allow-host NAME`

// contentTypes replaces package mime, whose answers depend on the registry on Windows.
var contentTypes = map[string]string{ //nolint:gochecknoglobals // It never changes.
	".html": "text/html; charset=utf-8", ".css": "text/css", ".js": "text/javascript; charset=utf-8", ".json": "application/json",
	".svg": "image/svg+xml", ".png": "image/png", ".jpg": "image/jpeg", ".gif": "image/gif",
}

// Handler returns a handler that serves the book for a clone of the workshop, to requests that are
// addressed to a loopback host or to one of the allowed host names. It rereads the files for every request,
// so edits appear on reload. All its links are relative, so a proxy may serve it under any path.
func Handler(clone *os.Root, allowed ...string) (http.Handler, error) {
	files := tree{fsys: clone.FS()}
	if _, err := readCourse(files); err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	mux.HandleFunc("GET /", func(w http.ResponseWriter, r *http.Request) {
		// Another site can point its own name at this machine, and then read the responses.
		host := (&url.URL{Host: r.Host}).Hostname()
		if !IsLoopback(host) && !slices.ContainsFunc(allowed, func(name string) bool { return strings.EqualFold(name, host) }) {
			http.Error(w, refusal, http.StatusForbidden)
			return
		}
		w.Header().Set("Cache-Control", "no-cache")
		w.Header().Set("X-Content-Type-Options", "nosniff")
		w.Header().Set("Cross-Origin-Resource-Policy", "same-origin")
		s, err := newSite(files, true)
		if err == nil {
			err = s.serve(w, r)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	return mux, nil
}

// IsLoopback reports whether host, which has no port, is localhost or a loopback address.
func IsLoopback(host string) bool {
	return strings.EqualFold(host, "localhost") || net.ParseIP(host).IsLoopback()
}

// serve answers a request. If it returns an error, it has written nothing.
func (s *site) serve(w http.ResponseWriter, r *http.Request) error {
	address := path.Join(".", r.URL.Path)
	root := "./" + strings.Repeat("../", strings.Count(r.URL.EscapedPath(), "/")-1)
	policy := pagePolicy
	switch {
	case isImage(address):
		policy = imagePolicy
	case s.isInteractive(address), address == "_book/trace.html":
		policy = framePolicy
	}
	w.Header().Set("Content-Security-Policy", policy)
	body, err := s.renderLive(address, r.URL.Query())
	switch {
	case err == nil:
		w.Header().Set("Content-Type", contentTypes[path.Ext(address)])
	case !errors.Is(err, fs.ErrNotExist):
		return err
	case s.files.stat(address) != nil:
		w.Header().Set("Location", root+escape(s.address(address))) // http.Redirect would make it absolute.
		w.WriteHeader(http.StatusFound)
		return nil
	default:
		p := s.newPage("Page not found")
		p.Root = root
		p.Body = "<p>The book has no such page. Choose one from the contents, or search for it.</p>"
		if body, err = execute("page", p); err != nil {
			return err
		}
		w.Header().Set("Content-Type", contentTypes[".html"])
		w.WriteHeader(http.StatusNotFound)
	}
	_, _ = w.Write(body) // A failed write means that the browser has disconnected.
	return nil
}

// renderLive is like render, but adds the addresses that show the learner's progress.
func (s *site) renderLive(address string, query url.Values) ([]byte, error) {
	switch id := query.Get("lesson"); address {
	case "_book/status.json":
		return s.status(s.withID(id), query.Get("version"))
	case "_book/trace.html":
		return readProgress(s.files.fsys).files.read(verdict.TraceFile(id)) // A tree rejects a name with "..".
	}
	return s.render(address)
}

// status reports the state of every lesson. It adds the result of the current one, if there is one and
// the page doesn't show that version yet.
func (s *site) status(current *lesson, shown string) ([]byte, error) {
	p := readProgress(s.files.fsys)
	status := struct {
		States  map[string]verdict.State `json:"states"`
		Running bool                     `json:"running"`
		Version string                   `json:"version"`
		Result  string                   `json:"result,omitempty"`
	}{States: map[string]verdict.State{}}
	for _, l := range s.lessons {
		status.States[l.ID] = p.state(l)
	}
	if current == nil {
		return json.Marshal(status)
	}
	r := s.result(current, p)
	status.States[current.ID], status.Running, status.Version = r.State, p.running(current.ID), r.version()
	if status.Version != shown {
		if r.State == verdict.Passed && current.code != "" {
			r.Comparisons = s.comparisons(current)
		}
		html, err := execute("result", r)
		if err != nil {
			return nil, err
		}
		status.Result = string(html)
	}
	return json.Marshal(status)
}
