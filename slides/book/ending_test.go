package book_test

import (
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

func TestComparison_IsFoldedIfLong(t *testing.T) {
	const unfolded = `comparison\" open`
	clone := newCourse(t)
	put(t, clone, ".workshop/progress.json", `{"exercises": {"1.1": {"passed": "x"}}}`)
	check(t, get(t, clone, resultOfAsk).Body.String(), unfolded, "too large")

	put(t, clone, lesson+"ask.go", strings.Repeat("// mine\n", 300))
	check(t, get(t, clone, resultOfAsk).Body.String(), "// mine", unfolded)
}
