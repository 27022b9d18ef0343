package page

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"net/http"
	"net/url"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
)

// maxFormBytes limits the size of the login form.
const maxFormBytes = 4096

// cookieValue returns the session cookie's value, which is derived from the token.
func (p *Page) cookieValue() string { return p.derive("pass of the dashboard") }

// cookie returns the session cookie's name. It depends on the token, because dashboards
// on different ports of one host share their cookies.
func (p *Page) cookie() string { return "protocluster-dashboard-" + p.derive("name of the cookie")[:8] }

// derive returns an HMAC of a label, keyed with the token.
func (p *Page) derive(of string) string {
	mac := hmac.New(sha256.New, []byte(p.config.Token))
	_, _ = mac.Write([]byte(of)) // writing to a hash cannot fail
	return hex.EncodeToString(mac.Sum(nil))
}

// authorized reports whether r carries the token as a bearer token or a basic auth
// password, or has a valid session cookie.
func (p *Page) authorized(r *http.Request) bool {
	if bearer, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok {
		return reporter.SecretsEqual(bearer, p.config.Token)
	}
	if _, password, ok := r.BasicAuth(); ok {
		return reporter.SecretsEqual(password, p.config.Token)
	}
	cookie, err := r.Cookie(p.cookie())
	return err == nil && reporter.SecretsEqual(cookie.Value, p.cookieValue())
}

// challenge handles a request without credentials. It logs in a browser that has the
// token in its URL, and otherwise responds with the login form or an error.
func (p *Page) challenge(w http.ResponseWriter, r *http.Request) {
	if r.Method == http.MethodGet && r.URL.Path == "/" {
		if token := r.URL.Query().Get("token"); token != "" && reporter.SecretsEqual(token, p.config.Token) {
			p.startSession(w, r, "./")
			return
		}
	}
	w.Header().Set("Cache-Control", "no-store")
	if r.URL.Path == "/page.css" || r.URL.Path == "/icon.svg" { // needed by the login form
		p.routes.ServeHTTP(w, r)
		return
	}
	query := r.URL.Query()
	form := struct {
		Wrong bool
		Next  string // the page to show after logging in
	}{Wrong: query.Has("token") || query.Has("wrong")}
	query.Del("token")
	query.Del("wrong")
	if page := strings.TrimPrefix(r.URL.Path, "/"); r.Method == http.MethodGet && isConsolePage(page) {
		form.Next = page + "?" + query.Encode()
	} else if page != "" {
		http.Error(w, "dashboard: a token is required; send it in the Authorization header as a bearer token", http.StatusUnauthorized)
		return
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(http.StatusUnauthorized)
	_ = p.pages.ExecuteTemplate(w, "login.html", form) // the client may have disconnected
}

// login handles the login form.
func (p *Page) login(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, maxFormBytes)
	if err := r.ParseForm(); err != nil {
		http.Error(w, "dashboard: invalid login form", http.StatusBadRequest)
		return
	}
	page, encoded, _ := strings.Cut(r.PostForm.Get("next"), "?")
	query, _ := url.ParseQuery(encoded) // it omits the invalid parameters
	switch right := p.config.Token == "" || reporter.SecretsEqual(r.PostForm.Get("token"), p.config.Token); {
	case !isConsolePage(page) && right:
		p.startSession(w, r, "./")
	case !isConsolePage(page):
		redirect(w, "./?wrong")
	case right:
		p.startSession(w, r, page+"?"+query.Encode())
	default:
		query.Set("wrong", "")
		redirect(w, page+"?"+query.Encode())
	}
}

// redirect redirects to a relative URL, since the dashboard may be mounted at any path.
func redirect(w http.ResponseWriter, to string) {
	w.Header().Set("Location", to)
	w.WriteHeader(http.StatusSeeOther)
}

// startSession sets the session cookie and redirects, which removes the token from the
// URL.
func (p *Page) startSession(w http.ResponseWriter, r *http.Request, next string) {
	http.SetCookie(w, &http.Cookie{
		Name: p.cookie(), Value: p.cookieValue(), Path: "/", HttpOnly: true, SameSite: http.SameSiteStrictMode, Secure: r.TLS != nil,
	})
	redirect(w, next)
}
