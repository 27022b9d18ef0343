package variant_test

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
)

const (
	learner  = "chapters/chapter9/01_one/"
	solution = "solutions/chapter9/01_one/one.go"
	stub     = "exercises_test/testdata/stubs/chapter9/01_one/one.go.txt"
	wrong    = "exercises_test/testdata/wrong/chapter9/01_one/m/one.go"
)

func exercise(t *testing.T) *course.Exercise {
	t.Helper()
	root := fixture.Workshop(t, []fixture.Exercise{{ID: "9.1", Dir: "01_one", Title: "One", Objective: "o", Minutes: 1, Level: "core", Tests: []string{"TestF"}}},
		map[string]string{
			learner + "one.go": "package one\n", learner + "more.go": "package one\n",
			solution: "package one\n\nfunc F() int {\n\treturn 1\n}\n",
			stub:     "package one\n\nfunc F() int {\n\treturn 0\n}\n",
			wrong:    "package one\n\nfunc F() int { return 2 }\n",
		})
	c, err := course.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	return c.Exercises()[0]
}

// replaced returns the plan's overlay, with paths relative to the root.
func replaced(t *testing.T, e *course.Exercise, plan *variant.Plan) map[string]string {
	t.Helper()
	file, err := plan.Write(e.Path())
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var overlay struct{ Replace map[string]string }
	if err := json.Unmarshal(text, &overlay); err != nil {
		t.Fatal(err)
	}
	short := map[string]string{}
	for from, to := range overlay.Replace {
		short[strings.TrimPrefix(from, e.Path()+string(os.PathSeparator))] = strings.TrimPrefix(to, e.Path()+string(os.PathSeparator))
	}
	return short
}

func TestPlan_ReplacesLearnerFiles(t *testing.T) {
	e := exercise(t)
	for name, use := range map[string]func(*variant.Plan) error{
		solution: func(p *variant.Plan) error { return p.Solution(e) },
		wrong:    func(p *variant.Plan) error { return p.Wrong(e, "m") },
		stub:     func(p *variant.Plan) error { return p.Stub(e) },
	} {
		plan := new(variant.Plan)
		if err := use(plan); err != nil {
			t.Fatal(err)
		}
		got := replaced(t, e, plan)
		if got[learner+"one.go"] != name || got[learner+"more.go"] != "" || len(got) != 2 {
			t.Errorf("overlay = %v, want %s for one.go, and more.go hidden", got, name)
		}
	}
}

func TestPlan_ZeroValueHasNoOverlay(t *testing.T) {
	if file, err := new(variant.Plan).Write(exercise(t).Path()); err != nil || file != "" {
		t.Errorf("Write = %q, %v, want none", file, err)
	}
}

func TestPlan_OverlayNameIsStable(t *testing.T) {
	e := exercise(t)
	var names []string
	for range 2 {
		plan := new(variant.Plan)
		if err := plan.Solution(e); err != nil {
			t.Fatal(err)
		}
		name, err := plan.Write(e.Path())
		if err != nil {
			t.Fatal(err)
		}
		names = append(names, name)
	}
	if names[0] != names[1] {
		t.Errorf("names = %v, want them equal so that go test can cache results", names)
	}
}

func TestPlan_MissingDirectory(t *testing.T) {
	e := exercise(t)
	if err := new(variant.Plan).Wrong(e, "nowhere"); err == nil || !strings.Contains(err.Error(), "nowhere has no Go files") {
		t.Errorf("error = %v, want it to name the directory", err)
	}
}

func TestReference_OmitsTests(t *testing.T) {
	e := exercise(t)
	fixture.Write(t, e.Path(), "solutions/chapter9/01_one/one_test.go", "package one\n")
	files, err := variant.Reference(e)
	if err != nil || len(files) != 1 || files["one.go"] == nil {
		t.Errorf("Reference = %q, %v; want only one.go", files, err)
	}
}

func TestPlan_SeparateStageBuildsOnProject(t *testing.T) {
	root := fixture.Workshop(t, nil, map[string]string{
		"solutions/chapter9/shop/shop.go":                          "package shop\n",
		"solutions/chapter9/02_extra/extra.go":                     "package extra\n",
		"exercises_test/testdata/right/chapter9/02_extra/a/its.go": "package extra\n",
	})
	fixture.Write(t, root, "chapters/chapter9/"+course.Contents, `{"id": "9", "title": "Nine", "project": "shop", "exercises": [
		{"id": "9.1", "dir": "01_one", "title": "One", "objective": "o", "minutes": 1, "level": "core", "tests": ["TestF"]},
		{"id": "9.2", "dir": "02_extra", "title": "Two", "objective": "o", "minutes": 1, "level": "stretch", "tests": ["TestF"], "separate": true}]}`)
	c, err := course.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	first, separate := c.Exercises()[0], c.Exercises()[1]
	var plan variant.Plan
	if err := plan.Right(separate, "a"); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{
		filepath.FromSlash("chapters/chapter9/shop/shop.go"):    filepath.FromSlash("solutions/chapter9/shop/shop.go"),
		filepath.FromSlash("chapters/chapter9/02_extra/its.go"): filepath.FromSlash("exercises_test/testdata/right/chapter9/02_extra/a/its.go"),
	}
	if got := replaced(t, separate, &plan); !maps.Equal(got, want) {
		t.Errorf("the overlay is %v, want %v", got, want)
	}
	if files, err := variant.Reference(first); err != nil || len(files) != 1 || files["shop.go"] == nil {
		t.Errorf("Reference(9.1) = %q, %v; want only shop.go", files, err)
	}
}

func TestPatched_ReadsEachPlaceForAPatch(t *testing.T) {
	const (
		dir  = "exercises_test/testdata/wrong/chapter9/01_one/"
		hunk = "@@ -2,4 +2,4 @@\n\n func F() int {\n-\treturn 1\n+\treturn 3\n }\n" // an editor has trimmed the empty line
		page = "## P\n\n`p` fails:\n\n- `TestF`\n\n```diff p/one.go\n" + hunk + "```\n"
	)
	for name, file := range map[string][2]string{
		"page":             {"misconceptions.md", page},
		"no final newline": {"misconceptions.md", strings.TrimSpace(page)},
		"Windows":          {"misconceptions.md", "\ufeff" + strings.ReplaceAll(page, "\n", "\r\n")},
		"separate file":    {"p/one.go.patch", "--- a/one.go\n+++ b/one.go\n" + hunk},
	} {
		e := exercise(t)
		fixture.Write(t, e.Path(), dir+file[0], file[1])
		if files, err := variant.Patched(e, "p"); err != nil || !strings.Contains(string(files["one.go"]), "return 3") {
			t.Errorf("%s: Patched = %q, %v; want the patched file", name, files, err)
		}
		if _, err := variant.Expand(e, "p"); err != nil {
			t.Errorf("%s: Expand: %v", name, err)
		}
		if patches, err := e.Patches(); err != nil || len(patches) > 0 {
			t.Errorf("%s: after Expand, Patches = %q, %v; want none", name, patches, err)
		}
	}
}
