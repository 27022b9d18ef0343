package main

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/progress"
)

const (
	testsChanged = "The tests of One have changed since your solution passed"
	oneTests     = "exercises_test/chapter9/01_one/one_test.go"
	manifest     = "chapters/chapter9/" + course.Contents
)

// replace replaces the first occurrence of old in a file.
func (l *student) replace(file, old, with string) {
	l.t.Helper()
	fixture.Replace(l.t, l.root, file, old, with)
}

// Records written by earlier releases have no revision, and a stage forgets its pass when it fails.
func TestChanges_ExplainFailureUntilItPasses(t *testing.T) {
	variation(t)
	const why = "Do must now reject negative numbers."
	for _, stage := range []bool{false, true} {
		t.Run(map[bool]string{false: "exercise", true: "stage"}[stage], func(t *testing.T) {
			l := workshop(t)
			l.replace(manifest, `"id": "9.1",`, `"id": "9.1", "changes": [{"tests": ["TestDo_RejectsNegative"], "why": "`+why+`"}],`)
			if stage {
				l.replace(manifest, `"id": "9",`, `"id": "9", "project": "01_one",`)
			}
			wrong := fixture.Read(t, l.root, "exercises_test/testdata/wrong/chapter9/01_one/example-misconception/one.go")
			fixture.Write(t, l.root, one, wrong)
			l.run(1, "", "test", "9.1").Excludes(testsChanged) // it never passed

			fixture.Write(t, l.root, progress.Dir+"/progress.json", `{"exercises": {"9.1": {"passed": "old"}}}`)
			l.run(0, "", "next").Has(updated, "One no longer passes", testsChanged, why)
			l.run(0, "", "list").Has(testsChanged, why).Excludes(updated)
			l.run(1, "", "test", "9.1").Has(testsChanged, why)
			l.run(1, "", "test", "9").Has(testsChanged, why)

			l.solve()
			l.run(0, "", "test", "9.1").Excludes(testsChanged)
			fixture.Write(t, l.root, one, wrong)
			l.run(1, "", "test", "9.1").Excludes(testsChanged) // this time the code changed
		})
	}
}

func TestAuthor_MustExplainEditedTests(t *testing.T) {
	const unexplained = "9.1: the tests were edited"
	l := workshop(t)
	fixture.Write(t, l.root, oneTests, fixture.Read(t, l.root, oneTests)+"\nvar stricter int\n")
	l.run(1, "", "author", "stubs", "9.1").Has(unexplained, "-compatible 9.1")
	l.run(1, "", "verify", "-texts", "9.1").Has(unexplained)
	l.run(0, "", "author", "stubs", "-compatible", "9.1")

	fixture.Write(t, l.root, "exercises_test/chapter9/internal/shared/shared.go", "package shared\n")
	l.run(1, "", "author", "stubs", "9.1").Has(unexplained)
	l.replace(manifest, `"id": "9.1",`, `"id": "9.1", "changes": [{"why": "More is checked."}],`)
	l.run(0, "", "author", "stubs", "9.1")

	l.replace(manifest, `{"why": "More is checked."}`, "")
	l.run(1, "", "author", "stubs", "9.1").Has("an entry was removed")
}
