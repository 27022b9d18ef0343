package book_test

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/slides/book"
)

const lesson = "chapters/chapter1/01_ask/"

// newCourse returns a small course, with one exercise and a project of two stages.
func newCourse(t *testing.T) *os.Root {
	t.Helper()
	clone := openRoot(t, t.TempDir())
	for name, text := range map[string]string{
		"README.md":                        "# Welcome",
		"chapters/workshop.json":           `{"chapters": ["chapter1", "capstone"]}`,
		"chapters/chapter1/exercises.json": `{"id": "1", "title": "Actors", "exercises": [{"id": "1.1", "dir": "01_ask", "title": "Ask"}]}`,
		"chapters/capstone/exercises.json": `{"project": "shop", "exercises": [{"id": "6.1", "dir": "01_a"}, {"id": "6.2", "dir": "02_b"}]}`,
		lesson + "README.md":               "# Ask\n\nEdit [it](ask.go).\n\n<details>\n\nspoiler\n\n</details>\n\nSee the [hints](HINTS.md) later.",
		lesson + "HINTS.md":                "# Hints\n\n## 1. Start\n\nspoiler",
		lesson + "ask.go":                  "// my answer <script>",
		"exercises_test/testdata/stubs/chapter1/01_ask/ask.go.txt": "// the stub",
		"solutions/chapter1/01_ask/ask.go":                         "// the solution",
		"solutions/capstone/01_a/shop.go":                          "// first stage",
		"solutions/capstone/shop/shop.go":                          "// last stage",
	} {
		put(t, clone, name, text)
	}
	return clone
}

func TestHandler_RendersFiles(t *testing.T) {
	clone := newCourse(t)
	for _, tt := range []struct{ name, file, text, want, unwanted string }{
		{"HTML block", "a.md", "<script>x()</script>", "&lt;script&gt;x()", "<script>"},
		{"attribute", "a.md", "a <b onclick=x()>", "&lt;b onclick", "<b onclick"},
		{"code in alt text", "a.md", "![a `b`](a.svg)", `alt="a b"`, `alt="a "`},
		{"HTML in alt text", "a.md", `![<b c="d">](a.svg)`, "&quot;d&quot;", `c="d"`},
		{"script link", "a.md", "[a](javascript:x())", ">a</a>", "javascript:"},
		{"comment", "a.md", "<!-- go\nsecret\n-->\n\n<details><summary>Why</summary>", "<summary>Why</summary>", "secret"},
		{"repeated heading", "a.md", "## It's `a`\n## It's a", `id="its-a-1"`, `id="its-a-2"`},
		{"Mermaid", "a.md", "```mermaid\na --> b\n```", "shown as text", "a --> b"},
		{"pager", "a.md", "Previous: [A](x.md) · Next: [B](y.md)", `rel="next" href="y.html"`, "Next:"},
		{"BOM and CRLF", "a.md", "\ufeff# Hi\r\n", ">Hi</h1>", "\ufeff"},
		{"UTF-16", "a.go", "\xff\xfei\x00f\x00", `<i class="k">if</i>`, "\x00"},
		{"HTML file", "web/index.html", "<script>x()</script>", "&lt;", "<script>"},
		{"large file", "a.txt", strings.Repeat("filler", 100_000), "too large to show", "filler"},
		{"binary file", "a.db", "secret\x00", "not a text file", "secret"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			put(t, clone, tt.file, tt.text)
			check(t, get(t, clone, book.Address(tt.file)).Body.String(), tt.want, tt.unwanted)
		})
	}
	check(t, get(t, clone, "web/index.html").Body.String(), "index.html.html", "<script>")
	put(t, clone, "a.svg", "<svg/>")
	check(t, get(t, clone, "a.svg").Header().Get("Content-Security-Policy"), "sandbox;", "script")
	check(t, get(t, clone, "_book/index.js").Body.String(), "See the hints later", "spoiler")
}

func TestHandler_HidesFiles(t *testing.T) {
	clone := newCourse(t)
	outside := openRoot(t, t.TempDir())
	put(t, outside, "a.svg", "secret")
	put(t, clone, ".private/a.svg", "secret")
	put(t, clone, "GIT~1/a.svg", "secret")
	put(t, clone, "chapters/.env", "secret")
	for name, target := range map[string]string{"private-dir": ".private", "private.svg": ".private/a.svg", "private-out": outside.Name()} {
		if err := clone.Symlink(target, name); err != nil {
			t.Logf("symbolic links are not tested: %v", err)
		}
	}
	for _, address := range []string{
		".private/a.svg", "%2eprivate/a.svg", ".private/index.html", "chapters/.env.html", "private-dir/a.svg", "private.svg",
		"private-out/a.svg", "..%2f" + filepath.Base(outside.Name()) + "/a.svg", "_book/trace.html?lesson=../a", "missing.html",
		"GIT~1/a.svg",
	} {
		if got := get(t, clone, address).Code; got != http.StatusNotFound {
			t.Errorf("GET %s = %d, want 404", address, got)
		}
	}
	check(t, get(t, clone, "index.html").Body.String(), "solutions/", "private")
}

func TestHandler_ChecksHostAndMethod(t *testing.T) {
	handler, err := book.Handler(newCourse(t), "ide.example")
	must(t, err)
	for request, want := range map[string]int{
		"GET localhost:1": 200, "GET [::1]:1": 200, "GET 127.0.0.1": 200,
		"GET book.example": 403, "GET localhost.example:1": 403, "POST localhost": 405,
		"GET IDE.example:8443": 200, "GET other.ide.example": 403,
	} {
		method, host, _ := strings.Cut(request, " ")
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), method, "http://"+host+"/index.html", http.NoBody))
		if w.Code != want {
			t.Errorf("%s = %d, want %d", request, w.Code, want)
		}
	}
}

func TestHandler_StaysUnderPathOfProxy(t *testing.T) {
	clone := newCourse(t)
	for _, address := range []string{"", lesson, strings.TrimSuffix(lesson, "/"), lesson + "README.md"} {
		from := url.URL{Path: "/proxy/" + address}
		to, err := from.Parse(get(t, clone, address).Header().Get("Location"))
		must(t, err)
		if page, ok := strings.CutPrefix(to.Path, "/proxy/"); !ok || get(t, clone, page).Code != http.StatusOK {
			t.Errorf("%s redirects to %s, want a page under /proxy/", &from, to)
		}
	}
	check(t, get(t, clone, "no/such/page").Body.String(), `"./../../_book/book.css"`, `="/`)
	put(t, clone, ".workshop/verdicts/1.1.json", "{}")
	put(t, clone, ".workshop/verdicts/1.1.html", "a trace")
	check(t, get(t, clone, "_book/status.json?lesson=1.1").Body.String(), `"../../../_book/trace.html`, `"/_book`)
}

func TestHandler_OffersTrackUntilItIsBegun(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, "chapters/chapter1/TRACK.md", "# Build it")
	put(t, clone, "chapters/chapter1/exercises.json", `{"id": "1",
		"sections": [{"first": "1.2", "title": "Build it", "page": "TRACK.md", "track": true}],
		"exercises": [{"id": "1.1", "dir": "01_ask"}, {"id": "1.2", "dir": "02_build"}]}`)
	const link = `href="../../../chapters/chapter1/TRACK.html"`
	const offered, next = "Optional, now or later: <a " + link, `rel="next" ` + link
	check(t, get(t, clone, lesson+"index.html").Body.String(), offered, next)
	put(t, clone, ".workshop/progress.json", `{"exercises": {"1.2": {"passed": "x"}}}`)
	check(t, get(t, clone, lesson+"index.html").Body.String(), offered, next) // the track would lead back to this lesson
	put(t, clone, ".workshop/progress.json", `{"exercises": {"1.1": {"passed": "x"}, "1.2": {"passed": "x"}}}`)
	check(t, get(t, clone, lesson+"index.html").Body.String(), next, offered)
}

func TestHandler_ShowsResult(t *testing.T) {
	const passed = `{"exercises": {"1.1": {"passed": "x"}, "6.1": {"passed": "x"}, "6.2": {"passed": "x"}}}`
	clone := newCourse(t)
	for _, tt := range []struct{ name, id, progress, verdict, want, unwanted string }{
		{"damaged files", "1.1", "{", "{", "workshop watch ask", "the solution"},
		{"output is text", "1.1", "{}", `{"output": "<script>"}`, "&lt;script&gt;", "<script>"},
		{"code is text", "1.1", passed, `{"passed": true}`, "my answer &lt;script&gt;", "<script>"},
		{"passed without a verdict", "1.1", passed, "", "the solution", "Not passing"},
		{"differences", "1.1", passed, "", `<div class="differs"><pre>`, "<div><pre>"},
		{"fails again", "1.1", passed, "{}", "Not passing", "the solution"},
		{"reset", "1.1", "{}", `{"passed": true}`, "workshop watch ask", "Passed"},
		{"early pass", "1.1", `{"exercises": {"1.1": {"early": {"code": "x"}}}}`, `{"passed": true}`, "Passed", "Not run yet"},
		{"not started", "1.1", "{}", `{"untouched": true}`, "Not started", "failing"},
		{"report is text", "1.1", "{}", `{"report": {"got": "<script>"}}`, "<dd>&lt;script&gt;", "<script>"},
		{"crash", "1.1", "{}", `{"crash": {"where": ["ask.go:3"]}}`, "ask.go:3", "Passed"},
		{"lab has not run", "wallet-lab", "{}", "", "workshop lab wallet", "watch"},
		{"lab passes", "wallet-lab", "{}", `{"passed": true, "scenarios": [{"name": "kill"}]}`, "Passed", "On track"},
		{"lab is on track", "wallet-lab", "{}", `{"awaits": ["1.1"]}`, lesson + `index.html">Next: Ask`, "Not passing"},
		{"lab's score is old", "wallet-lab", passed, `{"awaits": ["6.1"]}`, "Run the lab again", "Next:"},
		{"lab fails", "wallet-lab", "{}", `{"scenarios": [{"name": "kill"}]}`, "Not passing", "Next:"},
		{"scenario of a crash", "1.1", "{}", `{"crash": {"test": "Post: blocks"}, "steps": ["<Close>"]}`, "<li>&lt;Close&gt;", "<Close>"},
		{"test of a crash", "1.1", "{}", `{"crash": {"test": "Post: blocks"}}`, "happened in “Post: blocks”", "After that"},
		{"leads where next does", "1.1", `{"tested": "1.1", "exercises": {"1.1": {"passed": "x"}, "6.1": {"passed": "x"}}}`, "", "02_b/index.html", "01_a"},
		{"first stage", "6.1", passed, "", "first stage", "last stage"},
		{"last stage", "6.2", passed, "", "last stage", "first stage"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			put(t, clone, ".workshop/progress.json", tt.progress)
			put(t, clone, ".workshop/verdicts/"+tt.id+".json", tt.verdict)
			check(t, panel(t, clone, tt.id), tt.want, tt.unwanted)
		})
	}
}

// panel returns the HTML of a lesson's result.
func panel(t *testing.T, clone *os.Root, id string) string {
	t.Helper()
	var status struct{ Result string }
	must(t, json.Unmarshal(get(t, clone, "_book/status.json?lesson="+id).Body.Bytes(), &status))
	return status.Result
}

func TestHandler_NamesNoCommandWhileWatching(t *testing.T) {
	clone := newCourse(t)
	const marker = ".workshop/verdicts/watch.running"
	put(t, clone, marker, "")
	check(t, panel(t, clone, "1.1"), "save the file", "go tool")
	check(t, panel(t, clone, "6.2"), "once the earlier stages pass", "go tool")
	check(t, panel(t, clone, "wallet-lab"), "workshop lab wallet", "save the file")
	must(t, clone.Chtimes(marker, time.Time{}, time.Now().Add(-time.Minute)))
	check(t, panel(t, clone, "1.1"), "workshop watch ask", "save the file")
}

func TestHandler_PassesALabOnlyOnceItHasRun(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, "chapters/chapter1/exercises.json", `{"id": "1", "exercises": [
		{"id": "1.1", "dir": "01_ask", "level": "lab", "lab": {"command": "up", "page": "`+lesson+`README.md"}}]}`)
	put(t, clone, ".workshop/verdicts/1.1.json", `{"passed": true}`)
	put(t, clone, ".workshop/progress.json", `{"exercises": {"1.1": {"passed": "x"}}}`)
	check(t, panel(t, clone, "1.1"), "workshop lab up", "Passed")
	put(t, clone, ".workshop/progress.json", `{"exercises": {"1.1": {"passed": "x", "ranLab": true}}}`)
	check(t, panel(t, clone, "1.1"), "Passed", "workshop lab up")
}

func TestHandler_OffersTheSceneAfterAPass(t *testing.T) {
	const scene = "workshop lab parts ask"
	clone := newCourse(t)
	put(t, clone, "chapters/chapter1/exercises.json", `{"id": "1", "exercises": [{"id": "1.1", "dir": "01_ask", "scene": "parts ask"}]}`)
	check(t, panel(t, clone, "1.1"), "Not run yet", scene)

	put(t, clone, ".workshop/progress.json", `{"exercises": {"1.1": {"passed": "x"}}}`)
	check(t, panel(t, clone, "1.1"), scene, "Lab not run yet")
}

func TestHandler_LeadsToALabBeforeTheEnding(t *testing.T) {
	const (
		agenda       = `"agenda": {"name": "short", "exercises": ["1.1"]}`
		labButton    = `class="resume" href="#starting-the-lab"`
		endingButton = `class="resume" href="#Ending"`
	)
	clone := newCourse(t)
	put(t, clone, "chapters/chapter1/exercises.json", `{"id": "1", "exercises": [
		{"id": "1.1", "dir": "01_ask", "level": "lab", "lab": {"command": "up", "page": "`+lesson+`README.md"}}]}`)
	put(t, clone, ".workshop/progress.json", "{"+agenda+`, "exercises": {"1.1": {"passed": "x"}}}`)
	check(t, panel(t, clone, "1.1"), labButton, endingButton)
	check(t, panel(t, clone, "1.1"), `href="#Ending">After the lab`, "What comes next")

	put(t, clone, ".workshop/progress.json", "{"+agenda+`, "exercises": {"1.1": {"passed": "x", "ranLab": true}}}`)
	check(t, panel(t, clone, "1.1"), endingButton, labButton)

	dockerLab := get(t, openRoot(t, "../.."), "chapters/chapter4/11_lab/index.html").Body.String()
	if !strings.Contains(dockerLab, `id="starting-the-lab"`) {
		t.Error("the Docker lab's lesson lacks the section that its button leads to")
	}
}

func TestHandler_ShowsNewsOnceBeforeTheFailure(t *testing.T) {
	const failure = `"report": {"claim": "It stays."}, "notes": ["<Round> passes: <lab>", "Ask yourself"]`
	clone := newCourse(t)
	put(t, clone, ".workshop/verdicts/1.1.json", "{"+failure+`, "news": {"text": "<Round> passes:", "command": "<lab>"}}`)
	before, after, _ := strings.Cut(panel(t, clone, "1.1"), "It stays.")
	check(t, before, "&lt;Round&gt; passes:", "<Round>")
	check(t, before, "<pre>&lt;lab&gt;</pre>", "<lab>")
	check(t, after, "Ask yourself", "passes:")

	put(t, clone, ".workshop/verdicts/1.1.json", "{"+failure+"}")
	check(t, panel(t, clone, "1.1"), "&lt;Round&gt; passes:", `class="news"`)
}

func TestHandler_SendsResultWhenItChanges(t *testing.T) {
	clone := newCourse(t)
	now := time.Now().Add(time.Hour)
	var version string
	// save writes a file, advances the time, and returns what an open page receives.
	save := func(name, text string) string {
		put(t, clone, name, text)
		must(t, clone.Chtimes(name, now, now))
		now = now.Add(time.Minute)
		var status struct{ Version, Result string }
		must(t, json.Unmarshal(get(t, clone, "_book/status.json?lesson=1.1&version="+url.QueryEscape(version)).Body.Bytes(), &status))
		version = status.Version
		return status.Result
	}
	fail := func(summary string) string {
		return save(".workshop/verdicts/1.1.json", `{"time": "`+now.Format(time.RFC3339)+`", "summary": "`+summary+`"}`)
	}
	check(t, fail("failure 1"), "failure 1", "edited")
	check(t, fail("failure 2"), "failure 2", "edited")
	if got := save(lesson+"notes.txt", "notes"); got != "" {
		t.Errorf("result after saving notes = %q, want none", got)
	}
	check(t, save(lesson+"ask.go", "// another answer"), "edited the code since", "failure 1")
	check(t, fail("failure 3"), "failure 3", "edited")
}

func TestHandler_ForgetsRunThatWasKilled(t *testing.T) {
	clone := newCourse(t)
	const marker = ".workshop/verdicts/1.1.running"
	put(t, clone, marker, "")
	for age, want := range map[time.Duration]string{-time.Minute: `"running":true`, time.Minute: `"running":false`} {
		must(t, clone.Chtimes(marker, time.Time{}, time.Now().Add(-age)))
		check(t, get(t, clone, "_book/status.json?lesson=1.1").Body.String(), want, "failing")
	}
}

func TestHandler_LinksToDeclaration(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, "a.go", "package a\ntype T[K any] int\nfunc (t *T[K]) Get() {}\nfunc Get() { var T int }\nconst (\na, b = 1, 2\n)\nfunc (")
	for fragment, want := range map[string]string{"T": "L2", "T.Get": "L3", "Get": "L4", "b": "L6", "L5": "L5"} {
		put(t, clone, "a.md", "[a](a.go#"+fragment+") [b](missing.go#T)")
		check(t, get(t, clone, "a.html").Body.String(), `"a.go.html#`+want+`"`, "missing.go.html#L")
	}
}

func TestHandler_InlinesStyleOfInteractiveFigure(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, "slides/theme/theme.css", "@font-face { src: url(a.woff2) }p { color: red }")
	put(t, clone, "slides/figures/a.html", `<link rel="stylesheet" href="../theme/theme.css"><script>draw()</script>`)
	w := get(t, clone, "slides/figures/a.html")
	check(t, w.Body.String(), "<style>p { color: red }</style><script>draw()</script>", "<link")
	check(t, w.Header().Get("Content-Security-Policy"), "sandbox allow-scripts", "allow-same-origin")
}

func get(t *testing.T, clone *os.Root, address string) *httptest.ResponseRecorder {
	t.Helper()
	handler, err := book.Handler(clone)
	must(t, err)
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/"+address, http.NoBody))
	return w
}

func check(t *testing.T, got, want, unwanted string) {
	t.Helper()
	if !strings.Contains(got, want) || strings.Contains(got, unwanted) {
		t.Errorf("got:\n%s\nwant it to contain %q, and not %q", got, want, unwanted)
	}
}

func openRoot(t *testing.T, dir string) *os.Root {
	t.Helper()
	root, err := os.OpenRoot(dir)
	must(t, err)
	t.Cleanup(func() { _ = root.Close() })
	return root
}

func put(t *testing.T, root *os.Root, name, text string) {
	t.Helper()
	must(t, root.MkdirAll(filepath.Dir(name), 0o750))
	must(t, root.WriteFile(name, []byte(text), 0o600))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestHandler_ListsTheRoundsOfALesson(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, lesson+"README.md", "# Ask\n## Task\n### Rules\n### Round 1: a\n### Try it\n#### Aside\n### Round 2: b\n### Notes\n## End\n### More")
	const rounds = `<div class="rounds"><a href="#round-1-a">Round 1: a</a><a href="#try-it">Try it</a><a href="#round-2-b">Round 2: b</a>`
	contents, outline, _ := strings.Cut(get(t, clone, book.Address(lesson+"README.md")).Body.String(), "On this page")
	check(t, contents, rounds+"</div>", `href="#notes">Notes`)
	check(t, outline, `Task</a>`+rounds+`</div><a href="#end">`, "Rules")
}

func TestHandler_MarksFiguresInLargeType(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, "large.svg", `<svg class="large-type"/>`)
	put(t, clone, "small.svg", `<svg/>`)
	put(t, clone, "a.md", "![a](large.svg) ![b](small.svg)")
	check(t, get(t, clone, book.Address("a.md")).Body.String(), `alt="a" class="large-type"`, `alt="b" class`)
}
