package book_test

import (
	"encoding/json"
	"net/url"
	"strings"
	"testing"
)

const resultOfAsk = "_book/status.json?lesson=1.1"

func TestEnding_ClosesAFinishedAgenda(t *testing.T) {
	const (
		agenda   = `"agenda": {"name": "<b>short", "exercises": ["1.1"]}`
		passed   = `"exercises": {"1.1": {"passed": "x"}}`
		finished = "finished the agenda b-short!"
	)
	clone := newCourse(t)
	put(t, clone, "chapters/WELCOME.md", "# Hello\n\n[Start](chapter1/)")
	put(t, clone, ".workshop/progress.json", "{"+agenda+"}")
	check(t, get(t, clone, "index.html").Body.String(), ">Start<", finished)
	check(t, get(t, clone, resultOfAsk).Body.String(), "Not run yet", finished)

	put(t, clone, ".workshop/progress.json", "{"+agenda+","+passed+"}")
	page := get(t, clone, "index.html").Body.String()
	check(t, page, finished, ">Start<")
	check(t, page, `Your agenda<small class="count">`, `Actors<small class="count">`)
	check(t, get(t, clone, resultOfAsk).Body.String(), finished, "Onward")

	put(t, clone, ".workshop/progress.json", "{"+agenda+","+passed+`, "tested": "6.1"}`)
	check(t, get(t, clone, "index.html").Body.String(), `class="resume">Continue with`, finished)
}

func TestEnding_ReachesOnlyTheLessonsThatEndTheAgenda(t *testing.T) {
	const finished = "finished the agenda"
	clone := newCourse(t)
	pass := func(place, others string) {
		put(t, clone, ".workshop/progress.json", `{"agenda": {"name": "short", "exercises": ["1.1", "6.1"]}, "place": "`+place+
			`", "exercises": {"6.1": {"passed": "x"}`+others+`}}`)
	}

	const resultOfLast = "_book/status.json?lesson=6.1"
	var shown struct{ Version string }
	pass("1.1", "")
	must(t, json.Unmarshal(get(t, clone, resultOfLast).Body.Bytes(), &shown))

	pass("1.1", `, "1.1": {"passed": "x"}`)
	check(t, get(t, clone, resultOfLast+"&version="+url.QueryEscape(shown.Version)).Body.String(), finished, "Not run yet")
	check(t, panel(t, clone, "1.1"), finished, "Not run yet")

	pass("6.1", `, "1.1": {"passed": "x"}`)
	check(t, panel(t, clone, "1.1"), "Passed", finished)
	put(t, clone, "other.md", "# Other")
	check(t, get(t, clone, "other.html").Body.String(), "Other", finished)
}

func TestEnding_FollowsThePartsLabWithoutDocker(t *testing.T) {
	const finished = "finished the agenda short!"
	clone := newCourse(t)
	put(t, clone, "chapters/chapter1/exercises.json", `{"id": "4", "exercises": [
		{"id": "4.7", "dir": "07_eviction"}, {"id": "4.20", "dir": "01_ask", "lab": {"command": "parts", "page": "parts.md"}}, {"id": "4.11", "dir": "11_lab"}]}`)
	put(t, clone, "parts.md", "# Parts")
	put(t, clone, "other.md", "# Other")
	pass := func(record string) {
		put(t, clone, ".workshop/progress.json", `{"agenda": {"name": "short", "exercises": ["4.7", "4.20", "4.11"]},
			"exercises": {"4.7": {"passed": "x"}, "4.20": `+record+`}}`)
	}

	pass(`{}`)
	check(t, get(t, clone, "parts.html").Body.String(), "Parts", `id="Ending"`)
	pass(`{"passed": "x"}`)
	check(t, get(t, clone, "parts.html").Body.String(), "After the parts lab", finished)
	pass(`{"passed": "x", "ranLab": true}`)
	check(t, get(t, clone, "parts.html").Body.String(), finished, "After the parts lab")
	check(t, get(t, clone, "other.html").Body.String(), "Other", finished)
}

func TestComparison_IsFoldedIfLong(t *testing.T) {
	const unfolded = `comparison\" open`
	clone := newCourse(t)
	put(t, clone, ".workshop/progress.json", `{"exercises": {"1.1": {"passed": "x"}}}`)
	check(t, get(t, clone, resultOfAsk).Body.String(), unfolded, "too large")

	put(t, clone, lesson+"ask.go", strings.Repeat("// mine\n", 300))
	check(t, get(t, clone, resultOfAsk).Body.String(), "// mine", unfolded)
}
