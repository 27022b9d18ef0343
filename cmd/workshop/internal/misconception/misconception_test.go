package misconception_test

import (
	"strings"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
)

const page = "exercises_test/testdata/wrong/chapter9/01_one/misconceptions.md"

func exercise(t *testing.T, files map[string]string) *course.Exercise {
	t.Helper()
	root := fixture.Workshop(t, []fixture.Exercise{{ID: "9.1", Dir: "01_one", Title: "One", Objective: "o", Minutes: 1, Level: "core", Tests: []string{"TestA", "TestB"}}}, files)
	c, err := course.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	return c.Exercises()[0]
}

func TestLoad(t *testing.T) {
	e := exercise(t, map[string]string{
		page: "\ufeff" + strings.ReplaceAll(fixture.Misconception("b", "all is well.", "what if\nnot?")[1:], "\n", "\r\n") +
			fixture.Misconception("a", "it is\nfine.", "is it?", "TestB"),
	})
	all, err := misconception.Load(e)
	if err != nil || len(all) != 2 {
		t.Fatalf("Load = %v, %v, want two misconceptions", all, err)
	}
	if a, b := all[0], all[1]; a.Text != "that it is fine." || a.Question != "is it?" || a.FailedTests[0] != "TestB" || b.Question != "what if not?" || b.FailedTests != nil {
		t.Errorf("misconceptions = %+v", all)
	}
	if _, err := misconception.Load(exercise(t, map[string]string{page: "## Title\n"})); err == nil || !strings.Contains(err.Error(), "One question") {
		t.Errorf("error = %v, want it to name the missing paragraphs", err)
	}
	if all, err := misconception.Load(exercise(t, nil)); err != nil || all != nil {
		t.Errorf("Load with no incorrect solutions = %v, %v", all, err)
	}
}

func TestWriteFailedTests_ReplacesOnlyOneList(t *testing.T) {
	text := func(fails ...string) string {
		return "# Mistakes\n" + fixture.Misconception("a", "a.", "a?", fails...) + "\nA remark.\n" + fixture.Misconception("b", "b.", "b?", "TestB")
	}
	e := exercise(t, map[string]string{page: text()})
	for _, fails := range [][]string{{"TestA", "TestB"}, {"TestB"}, nil} {
		r := &suite.Result{Exercise: e}
		for _, name := range fails {
			r.Tests = append(r.Tests, &suite.Test{Name: name, Ended: suite.Failed})
		}
		err := misconception.WriteFailedTests(r, "a")
		if got, want := fixture.Read(t, e.Path(), page), text(fails...); err != nil || got != want {
			t.Errorf("page = %q, %v, want %q", got, err, want)
		}
	}
	if err := misconception.WriteFailedTests(&suite.Result{Exercise: e}, "c"); err == nil || !strings.Contains(err.Error(), "`c` fails:") {
		t.Errorf("error = %v, want it to show the missing line", err)
	}
}

func TestMatch_ComparesAllFailures(t *testing.T) {
	e := exercise(t, map[string]string{
		page: fixture.Misconception("early", "a.", "a?", "TestA") + fixture.Misconception("both", "b.", "b?", "TestA", "TestB"),
	})
	result := func(a, b string) *suite.Result {
		r := &suite.Result{Exercise: e, Ended: suite.Failed}
		for name, misconception := range map[string]string{"TestA": a, "TestB": b} {
			ended := suite.Passed
			if misconception != "" {
				ended = suite.Failed
			}
			r.Tests = append(r.Tests, &suite.Test{Name: name, Ended: ended, Misconception: strings.TrimPrefix(misconception, "?")})
		}
		return r
	}
	rows := []struct{ name, a, b, want string }{
		{"one failing test", "early", "", "early"},
		{"the set of failures takes precedence over the first", "early", "both", "both"},
		{"unknown set of failures", "early", "?", ""},
		{"stub", "?", "?", ""},
		{"no failures", "", "", ""},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			got := ""
			b, err := misconception.Match(result(row.a, row.b))
			if b != nil {
				got = b.Misconception
			}
			if err != nil || got != row.want {
				t.Errorf("Match = %q, %v, want %q", got, err, row.want)
			}
		})
	}
}
