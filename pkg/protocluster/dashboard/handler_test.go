package dashboard_test

import (
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard"
)

const passwd = "a-token-of-the-page"

// unjoinedPage returns the dashboard of a node that has not joined a cluster.
func unjoinedPage(adapt ...func(*dashboard.Config)) *dashboard.Page {
	var config dashboard.Config
	for _, a := range adapt {
		a(&config)
	}
	return dashboard.NewPage(cluster.New(actor.NewSystem(), nil), dashboard.NewReporter(dashboard.ReporterConfig{}), config)
}

func withToken(c *dashboard.Config) { c.Token = passwd }

func host(name string) func(*http.Request) { return func(r *http.Request) { r.Host = name } }

func header(name, value string) func(*http.Request) {
	return func(r *http.Request) { r.Header.Set(name, value) }
}

func TestHandler_RequiresLoopbackHostWithoutToken(t *testing.T) {
	page := unjoinedPage()
	for name, want := range map[string]int{
		"localhost": 200, "LOCALHOST:8080": 200, "127.0.0.1:8080": 200, "127.8.9.1": 200, "[::1]:8080": 200, "[::1]": 200,
		"evil.example": 403, "evil.example:8080": 403, "10.0.0.1:8080": 403, "localhost.evil.example": 403, "": 403, "0.0.0.0": 403,
	} {
		for _, path := range []string{"/", "/identity?q=user/1", "/page.js"} {
			if w := get(page, path, host(name)); w.Code != want {
				t.Errorf("GET %s with Host %q = %d, want %d", path, name, w.Code, want)
			}
		}
	}
}

func TestHandler_RequiresToken(t *testing.T) {
	page := unjoinedPage(withToken)
	basic := func(password string) func(*http.Request) {
		return func(r *http.Request) { r.SetBasicAuth("anybody", password) }
	}
	rows := []struct {
		name string
		show func(*http.Request)
		want int
	}{
		{"nothing", func(*http.Request) {}, 401},
		{"bearer token", header("Authorization", "Bearer "+passwd), 200},
		{"wrong bearer token", header("Authorization", "Bearer "+passwd+"x"), 401},
		{"empty bearer token", header("Authorization", "Bearer "), 401},
		{"basic auth", basic(passwd), 200},
		{"wrong password", basic(""), 401},
		{"raw token in cookie", header("Cookie", cookieName()+"="+passwd), 401},
		{"other host name", host("evil.example"), 401},
	}
	for _, row := range rows {
		for _, path := range []string{"/", "/identity?q=user/1", "/page.js", "/nowhere"} {
			want := row.want
			if path == "/nowhere" && want == 200 {
				want = 404
			}
			if w := get(page, path, row.show); w.Code != want {
				t.Errorf("%s: %s = %d, want %d", row.name, path, w.Code, want)
			}
		}
	}
}

// cookieName returns the name of the session cookie.
func cookieName() string {
	return do(unjoinedPage(withToken), http.MethodPost, "/login", "token="+passwd).Result().Cookies()[0].Name
}

func TestHandler_LoginSetsCookie(t *testing.T) {
	page := unjoinedPage(withToken)
	for name, w := range map[string]*http.Response{
		"form":            do(page, http.MethodPost, "/login", "token="+passwd).Result(),
		"query parameter": get(page, "/?token="+passwd).Result(),
	} {
		cookies := w.Cookies()
		if w.StatusCode != http.StatusSeeOther || w.Header.Get("Location") != "./" || len(cookies) != 1 {
			t.Fatalf("%s: got status %d to %q with %d cookies, want a redirect to ./ with one cookie", name, w.StatusCode, w.Header.Get("Location"), len(cookies))
		}
		c := cookies[0]
		if !c.HttpOnly || c.SameSite != http.SameSiteStrictMode || strings.Contains(c.Value, passwd) {
			t.Errorf("%s: cookie = %v, want HttpOnly, SameSite=Strict and no token in the value", name, c)
		}
		if w := get(page, "/", func(r *http.Request) { r.AddCookie(c) }); w.Code != 200 {
			t.Errorf("%s: GET / with the cookie = %d, want 200", name, w.Code)
		}
		other := unjoinedPage(func(c *dashboard.Config) { c.Token = passwd + "2" })
		if w := get(other, "/", func(r *http.Request) { r.AddCookie(c) }); w.Code != 401 {
			t.Errorf("%s: a dashboard with a different token accepted the cookie", name)
		}
		if theirs := do(other, http.MethodPost, "/login", "token="+passwd+"2").Result().Cookies(); len(theirs) != 1 || theirs[0].Name == c.Name {
			t.Errorf("%s: a dashboard with a different token set %v, want a different cookie name, since ports share cookies", name, theirs)
		}
	}
	for _, body := range []string{"token=wrong", "", "token=" + strings.Repeat("x", 1<<20), "%zz"} {
		if w := do(page, http.MethodPost, "/login", body); len(w.Result().Cookies()) > 0 || w.Code == 200 {
			t.Errorf("login with %.20q = %d with %d cookies, want a rejection and no cookies", body, w.Code, len(w.Result().Cookies()))
		}
	}
}

func TestHandler_RejectsCrossOriginRequests(t *testing.T) {
	page := unjoinedPage(withToken)
	for _, show := range []func(*http.Request){header("Sec-Fetch-Site", "cross-site"), header("Origin", "http://evil.example")} {
		if w := do(page, http.MethodPost, "/login", "token="+passwd, show); w.Code != http.StatusForbidden || len(w.Result().Cookies()) > 0 {
			t.Errorf("cross-site login = %d, want 403", w.Code)
		}
	}
	w := get(unjoinedPage(), "/", header("Origin", "http://evil.example"))
	if w.Header().Get("Access-Control-Allow-Origin") != "" {
		t.Error("the response allows cross-origin reads")
	}
}

func TestHandler_IsReadOnly(t *testing.T) {
	page := unjoinedPage()
	for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodDelete, http.MethodPatch} {
		for _, path := range []string{"/", "/events", "/identity?q=user/1", "/lab/actions", "/page.js"} {
			if w := do(page, method, path, "x=1"); w.Code != http.StatusMethodNotAllowed && w.Code != http.StatusNotFound {
				t.Errorf("%s %s = %d, want 405 or 404", method, path, w.Code)
			}
		}
	}
}

func TestHandler_ServesOnlyKnownAssets(t *testing.T) {
	page := unjoinedPage()
	for _, path := range []string{
		"/lab/actions", "/static/page.js", "/page.html", "/login.html", "/handler.go", "/../handler.go", "/static/../handler.go",
		"/%2e%2e/handler.go", "/..%2fhandler.go", "/page.js/../../handler.go", "//etc/passwd", "/page.js%00", "/.", "/static/",
	} {
		r := &http.Request{Method: http.MethodGet, Host: "localhost", URL: &url.URL{Path: path}, Header: http.Header{}}
		if unescaped, err := url.PathUnescape(path); err == nil {
			r.URL.Path, r.URL.RawPath = unescaped, path
		}
		w := get(page, "/", func(given *http.Request) { given.URL = r.URL })
		if w.Code == http.StatusOK {
			t.Errorf("GET %s = 200, want an error", path)
		}
	}
}

// The dashboard serves all of its own assets, which total at most 150 KB.
func TestHandler_IsSmallAndSelfContained(t *testing.T) {
	page := unjoinedPage()
	index := get(page, "/")
	total := index.Body.Len()
	seen := map[string]bool{}
	links := regexp.MustCompile(`(?:href|src)="([^"#]+)|from "\./([^"]+)"|url\(([^)]+)\)|SharedWorker\("([^"]+)"`)
	queue := []string{index.Body.String()}
	for len(queue) > 0 {
		for _, match := range links.FindAllStringSubmatch(queue[0], -1) {
			name := match[1] + match[2] + match[3] + match[4]
			if seen[name] {
				continue
			}
			seen[name] = true
			w := get(page, "/"+name)
			if strings.Contains(name, ":") || w.Code != 200 {
				t.Errorf("asset %q is external or missing: status %d", name, w.Code)
			}
			total += w.Body.Len()
			queue = append(queue, w.Body.String())
		}
		queue = queue[1:]
	}
	if len(seen) != 10 {
		t.Errorf("the page loads %v, want 10 files", seen)
	}
	t.Logf("%d bytes", total)
	if total > 150_000 {
		t.Errorf("the page is %d bytes, want at most 150,000", total)
	}
	policy := index.Header().Get("Content-Security-Policy")
	if !strings.Contains(policy, "default-src 'none'") || strings.Contains(policy, "unsafe") || strings.Contains(policy, "http") {
		t.Errorf("Content-Security-Policy = %q, want default-src 'none' and no unsafe or external sources", policy)
	}
	if strings.Contains(index.Body.String(), "style=") || strings.Contains(index.Body.String(), "onclick") {
		t.Error("the page has inline styles or handlers, which its policy forbids")
	}
}

func TestHandler_WorksWithoutJavaScript(t *testing.T) {
	open(t, 2, func(g *fixture) {
		g.visit(20)
		g.observe() // advances the clock by a second
		text := get(g.page, "/?q=user/1").Body.String()
		for _, want := range []string{"<th>m1</th>", "<th>m2</th>", "<td>up</td>", "user/1 is on m", "fencing token", "string, request", "Last second", "Events"} {
			if !strings.Contains(text, want) {
				t.Errorf("the page does not contain %q:\n%s", want, text)
			}
		}
		if w := get(g.page, "/?q=nonsense"); w.Code != http.StatusBadRequest || !strings.Contains(w.Body.String(), "use the form kind/identity") {
			t.Errorf("invalid search = %d, want 400 with a hint", w.Code)
		}
	})
}

func TestCheck(t *testing.T) {
	rows := []struct{ name, address, token, want string }{
		{"loopback", "127.0.0.1:8080", "", ""},
		{"localhost", "localhost:0", "", ""},
		{"IPv6 loopback", "[::1]:8080", "", ""},
		{"everywhere", "0.0.0.0:8080", "", "set a token, or listen on 127.0.0.1:8080"},
		{"empty host", ":8080", "", "set a token, or listen on 127.0.0.1:8080"},
		{"private address", "10.0.0.1:8080", "", "set a token"},
		{"with a token", "0.0.0.0:8080", passwd, ""},
		{"short token", "0.0.0.0:8080", "secret", "openssl rand"},
		{"missing colon", "8080", "", "host:port, such as 127.0.0.1:8080"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			err := dashboard.Check(row.address, row.token)
			if (err == nil) != (row.want == "") || err != nil && !strings.Contains(err.Error(), row.want) {
				t.Errorf("Check(%q, %q) = %v, want %q", row.address, row.token, err, row.want)
			}
			if row.want == "" {
				return // tests must not listen on public addresses
			}
			l, err := unjoinedPage(func(c *dashboard.Config) { c.Token = row.token }).Listen(t.Context(), row.address)
			if err == nil {
				_ = l.Close()
				t.Error("Listen succeeded, want an error")
			}
		})
	}
}
