package book_test

import "testing"

func TestWelcome_LeadsToStartOrCurrentLesson(t *testing.T) {
	clone := newCourse(t)
	put(t, clone, "README.md", "# Repository\n\nbenchmarks")
	put(t, clone, "chapters/WELCOME.md", "# Hello\n\n[Clone it](../README.md) first.\n\n[Start](chapter1/)")
	check(t, get(t, clone, "").Header().Get("Location"), "index.html", "README")
	check(t, get(t, clone, "README.html").Body.String(), "benchmarks", "Clone it")
	page := get(t, clone, "index.html").Body.String()
	check(t, page, `<a href="README.html">Clone it`, "benchmarks")
	check(t, page, `class="resume">Start<`, "Continue")

	put(t, clone, ".workshop/progress.json", `{"tested": "1.1"}`)
	page = get(t, clone, "index.html").Body.String()
	check(t, page, lesson+`index.html" class="resume">Continue with Ask<`, ">Start<")
}
