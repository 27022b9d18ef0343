package slides

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/tools/present"
)

// familiar lists the glossary's terms that a slide may use without defining them, because Go
// programmers know them or because they have their everyday meaning.
var familiar = []string{
	"actor", "ask", "at least once", "at most once", "backoff", "client", "deadlock", "exactly once", "host", "instance",
	"message", "middleware", "minority", "network partition", "node", "part", "pause", "remote", "removal", "restart",
	"state", "watch",
}

// terms returns the terms that a slide must define before any slide uses them.
func terms(t *testing.T) []string {
	t.Helper()
	glossary, err := os.ReadFile("../chapters/GLOSSARY.md")
	if err != nil {
		t.Fatal(err)
	}
	all := []string{"idempotency key", "outbox", "saga"}
	for _, cell := range regexp.MustCompile(`(?m)^\| \*\*[^|]*`).FindAllString(string(glossary), -1) {
		for _, m := range regexp.MustCompile(`\*\*(.+?)\*\*`).FindAllStringSubmatch(cell, -1) {
			all = append(all, strings.TrimSuffix(strings.ToLower(m[1]), " kind")) // "strict kind" is often just "strict"
		}
	}
	for _, term := range []string{"view", "voter", "strict"} {
		if !slices.Contains(all, term) {
			t.Fatalf("found no %q among the glossary's terms %q", term, all)
		}
	}
	slices.Sort(all)
	return slices.DeleteFunc(slices.Compact(all), func(term string) bool { return slices.Contains(familiar, term) })
}

var tag = regexp.MustCompile(`(?s)<code>.*?</code>|<title>.*?</title>|<[^>]*>`)

// shown returns the markup of everything on s except code.
func shown(t *testing.T, s Slide) string {
	t.Helper()
	parts := []string{"<h2>" + s.Title + "</h2>"}
	for _, e := range s.Elems {
		switch e := e.(type) {
		case present.HTML:
			parts = append(parts, string(e.HTML))
		case present.Image:
			svg, err := os.ReadFile(e.URL)
			if err != nil {
				t.Fatal(err)
			}
			parts = append(parts, string(svg))
		}
	}
	return strings.ToLower(strings.Join(strings.Fields(strings.Join(parts, " ")), " "))
}

// undefined describes each of terms that a slide uses before one has defined it. A slide defines
// a term by emphasizing it, or by having it as its own title or as the title of a card.
func undefined(t *testing.T, slides []Slide, terms []string) []string {
	t.Helper()
	var pages, texts, problems []string
	for _, s := range slides {
		page := shown(t, s)
		pages, texts = append(pages, page), append(texts, tag.ReplaceAllString(page, " "))
	}
	for _, term := range terms {
		forms := "(" + regexp.QuoteMeta(term) + "(s|es)?|" + regexp.QuoteMeta(strings.TrimSuffix(term, "y")) + "ies)"
		use := regexp.MustCompile(`\b` + forms + `\b`)
		definition := regexp.MustCompile(`<(em|strong|h2)>(an? |the )?` + forms + `( kinds?)?</`)
		if i := slices.IndexFunc(texts, use.MatchString); i >= 0 && !definition.MatchString(pages[i]) {
			problems = append(problems, fmt.Sprintf("%q uses %q before any slide defines it", slides[i].Title, term))
		}
	}
	return problems
}

func TestAgendas_DefineTermsBeforeUsingThem(t *testing.T) {
	all, courses := terms(t), map[string][]Slide{}
	for _, d := range readAll(t) {
		if course, _, _ := strings.Cut(d.Title, ": day "); d.agenda { // The second day builds on the first.
			courses[course] = append(courses[course], d.Slides...)
		}
	}
	for course, slides := range courses {
		for _, problem := range undefined(t, slides, all) {
			t.Errorf("%s: %s", course, problem)
		}
	}
}

func TestUndefined(t *testing.T) {
	text := func(html present.HTML) Slide { return Slide{Title: "A", Elems: []present.Elem{html}} }
	use, definition := text(present.HTML{HTML: "<p>Ask the voters.</p>"}), text(present.HTML{HTML: "<p>A <em>voter</em> grants.</p>"})
	const problem = `"A" uses "voter" before`
	rows := []struct {
		name   string
		slides []Slide
		want   string
	}{
		{"defined first", []Slide{definition, use}, ""},
		{"defined too late", []Slide{use, definition}, problem},
		{"title of a slide", []Slide{{Title: "Voters"}, use}, ""},
		{"title of a card", []Slide{text(present.HTML{HTML: "<li><strong>Voter</strong> It grants.</li>"}), use}, ""},
		{"part of a card's title", []Slide{text(present.HTML{HTML: "<li><strong>One voter fails</strong></li>"})}, problem},
		{"label in a figure", []Slide{{Title: "A", Elems: []present.Elem{present.Image{URL: "figures/lease.svg"}}}}, problem},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) { expect(t, undefined(t, row.slides, []string{"voter"}), row.want) })
	}
}
