package room

import (
	"embed"
	"html/template"
	"net"
	"net/http"
	"net/netip"
	"regexp"
	"strings"
)

//go:embed static
var static embed.FS

var code = regexp.MustCompile("`([^`]+)`")

func templates() *template.Template {
	return template.Must(template.New("").Funcs(template.FuncMap{
		// prose escapes text and renders spans between backticks as code.
		"prose": func(text string) template.HTML {
			return template.HTML(code.ReplaceAllString(template.HTMLEscapeString(text), "<code>$1</code>"))
		},
	}).ParseFS(static, "static/*.html"))
}

func (r *Room) router() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /learner", r.hello)
	mux.HandleFunc("POST /learner", r.receive)
	mux.Handle("GET /{$}", r.instructorPage("room.html"))
	mux.Handle("GET /view", r.instructorPage("view.html"))
	mux.HandleFunc("POST /helped", r.helped)
	for name, kind := range map[string]string{
		"room.css": "text/css; charset=utf-8", "room.js": "text/javascript; charset=utf-8", "icon.svg": "image/svg+xml",
	} {
		text, err := static.ReadFile("static/" + name)
		mux.HandleFunc("GET /"+name, func(w http.ResponseWriter, q *http.Request) {
			if err != nil {
				http.NotFound(w, q)
				return
			}
			w.Header().Set("Content-Type", kind)
			_, _ = w.Write(text) // fails only if the browser has disconnected
		})
	}
	return http.NewCrossOriginProtection().Handler(mux)
}

// ServeHTTP implements [http.Handler].
func (r *Room) ServeHTTP(w http.ResponseWriter, q *http.Request) {
	h := w.Header()
	h.Set(header, "1")
	h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"+
		" form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Referrer-Policy", "no-referrer")
	h.Set("Cache-Control", "no-store")
	r.routes.ServeHTTP(w, q)
}

// instructorPage returns a handler that renders a template for requests from this machine
// only.
func (r *Room) instructorPage(name string) http.HandlerFunc {
	return func(w http.ResponseWriter, q *http.Request) {
		if !atThisMachine(q) {
			http.Error(w, "This is a workshop room, and its page is available only on the instructor's machine. To "+
				"join, run the command shown on that page in the directory that you cloned.", http.StatusForbidden)
			return
		}
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		_ = r.pages.ExecuteTemplate(w, name, r.buildView()) // fails only if the browser has disconnected
	}
}

func (r *Room) buildView() view {
	line, now := r.Line(), r.now()
	r.mu.Lock()
	defer r.mu.Unlock()
	v := r.learners.buildView(r.exercises, r.agenda, r.mistakes, now)
	v.Line = line
	return v
}

// helped lowers a learner's hand. It accepts requests from this machine only.
func (r *Room) helped(w http.ResponseWriter, q *http.Request) {
	if !atThisMachine(q) {
		http.Error(w, "allowed only from the instructor's machine", http.StatusForbidden)
		return
	}
	q.Body = http.MaxBytesReader(w, q.Body, maxRecordSize)
	sign := q.FormValue("sign")
	r.mu.Lock()
	r.learners.help(sign)
	r.changed = true
	r.mu.Unlock()
	http.Redirect(w, q, "/", http.StatusSeeOther)
}

// atThisMachine reports whether a request comes from this machine and is addressed to
// localhost or one of its IP addresses. Other host names are rejected to prevent DNS
// rebinding.
func atThisMachine(q *http.Request) bool {
	from, host := ipOf(q.RemoteAddr), q.Host
	if h, _, err := net.SplitHostPort(host); err == nil {
		host = h
	}
	if strings.EqualFold(host, "localhost") {
		return from.IsLoopback()
	}
	asked, err := netip.ParseAddr(strings.Trim(host, "[]"))
	if err != nil {
		return false
	}
	if asked.IsLoopback() {
		return from.IsLoopback()
	}
	local, ok := q.Context().Value(http.LocalAddrContextKey).(net.Addr)
	return ok && from == ipOf(local.String()) && from == asked
}
