package book_test

import (
	"encoding/xml"
	"fmt"
	"html"
	"io/fs"
	"maps"
	"net/url"
	"os"
	"os/exec"
	"path"
	"regexp"
	"strings"
	"testing"

	"github.com/protocluster/workshop/internal/testenv"
	"github.com/protocluster/workshop/slides/book"
)

// Like any export, this one shows the last commit rather than the working copy.
func TestExport_HasNoBrokenLinks(t *testing.T) {
	const maxSize = 40 << 20
	out := t.TempDir()
	must(t, book.Export(t.Context(), openRoot(t, "../.."), out))
	files := readSite(t, out)
	for _, fault := range brokenLinks(files) {
		t.Error(fault)
	}
	size := 0
	for name, text := range files {
		size += len(text)
		if strings.Contains(text, `class="mermaid"`) {
			t.Errorf("%s has a Mermaid diagram, which the book can't draw; use a figure", name)
		}
		if path.Ext(name) == ".svg" && xml.Unmarshal([]byte(text), new(struct{})) != nil {
			t.Errorf("%s is not well-formed XML, so browsers don't draw it", name)
		}
	}
	if size > maxSize {
		t.Errorf("the export has %d bytes, want at most %d", size, maxSize)
	}
	check(t, files["chapters/chapter4/15_lease/index.html"], "<img", "data-live")
}

func TestBrokenLinks(t *testing.T) {
	const page = `<a id="a" href="#a"><a href="#b"><img src="b.svg"><a href="/a.html"><a href="../a.html"><img src="https://a.example/a">`
	if got := brokenLinks(map[string]string{"a.html": page}); len(got) != 5 {
		t.Errorf("brokenLinks = %q, want all but the first link", got)
	}
}

var (
	pageLinks  = regexp.MustCompile(` (href|src)="([^"]*)"`)
	indexLinks = regexp.MustCompile(`"(url)":"([^"]*)"`)
)

// brokenLinks returns the links that would fail if the site were served offline, under a prefix.
func brokenLinks(files map[string]string) (faults []string) {
	for name, text := range files {
		base := &url.URL{Path: "/prefix/" + name}
		pattern := pageLinks
		if name == "_book/index.js" {
			base.Path = "/prefix/"
			pattern = indexLinks
		}
		for _, match := range pattern.FindAllStringSubmatch(text, -1) {
			u, err := base.Parse(html.UnescapeString(match[2]))
			if err != nil {
				faults = append(faults, fmt.Sprintf("%s: %v", name, err))
				continue
			}
			external := u.Scheme != "" && match[1] == "href"
			target, exists := files[strings.TrimPrefix(u.Path, "/prefix/")]
			hasAnchor := u.Fragment == "" || strings.Contains(target, ` id="`+u.Fragment+`"`)
			if works := external || exists && hasAnchor; !works {
				faults = append(faults, fmt.Sprintf("%s: broken link to %s", name, match[2]))
			}
		}
	}
	return faults
}

func TestExport_OmitsLearnersWork(t *testing.T) {
	clone := newCourse(t)
	must(t, clone.Remove(lesson+"ask.go"))
	commit(t, clone)
	before := t.TempDir()
	must(t, book.Export(t.Context(), clone, before))

	put(t, clone, lesson+"ask.go", "// committed answer")
	put(t, clone, lesson+"mine/extra.go", "// committed answer")
	put(t, clone, ".workshop/progress.json", `{"exercises": {"1.1": {"passed": "x"}}}`)
	commit(t, clone)
	put(t, clone, "notes.md", "untracked")
	put(t, clone, lesson+"README.md", "edited")
	after := t.TempDir()
	must(t, book.Export(t.Context(), clone, after))

	got := readSite(t, after)
	check(t, got[lesson+"ask.go.html"], "the stub", "answer")
	if !maps.Equal(got, readSite(t, before)) {
		t.Error("the learner's work changed the export")
	}
}

func TestExport_ReplacesOnlyItsOwnFiles(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, "README.md", "[old](old.md)")
	put(t, clone, "old.md", "old")
	commit(t, clone)
	out := openRoot(t, t.TempDir())
	put(t, out, "index.html", "mine")
	err := book.Export(t.Context(), clone, out.Name())
	if got := readSite(t, out.Name()); err == nil || !maps.Equal(got, map[string]string{"index.html": "mine"}) {
		t.Fatalf("Export over another site = %v and left %d files, want an error and no change", err, len(got))
	}

	must(t, out.Rename("index.html", "CNAME"))
	must(t, book.Export(t.Context(), clone, out.Name()))
	put(t, clone, "README.md", "second edition")
	commit(t, clone)
	must(t, book.Export(t.Context(), clone, out.Name()))
	got := readSite(t, out.Name())
	check(t, got["index.html"], "second edition", "old.html")
	if got["CNAME"] != "mine" || got["old.html"] != "" {
		t.Errorf("CNAME = %q and old.html = %q, want the first kept and the second removed", got["CNAME"], got["old.html"])
	}
}

// commit commits all files of clone. For the rest of the test, Git ignores the user's settings.
func commit(t *testing.T, clone *os.Root) {
	t.Helper()
	t.Cleanup(testenv.IsolateGit())
	for _, args := range []string{"init", "add .", "-c user.name=A -c user.email=a@example.com commit -m A"} {
		git := exec.CommandContext(t.Context(), "git", strings.Fields(args)...)
		git.Dir = clone.Name()
		if out, err := git.CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v\n%s", args, err, out)
		}
	}
}

func readSite(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(os.DirFS(dir), name)
		files[name] = string(data)
		return err
	}))
	return files
}
