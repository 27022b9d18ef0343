package main

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestParts_ReferenceStandsInUntilPartPasses(t *testing.T) {
	variation(t)
	l := workshop(t)
	tests := []string{"TestDo_RejectsNegative"}
	fixture.Manifest(t, l.root, []fixture.Exercise{
		{ID: "9.1", Dir: "01_one", Title: "One", Objective: "o", Minutes: 1, Level: "core", Tests: tests},
		{ID: "9.2", Dir: "02_two", Title: "Two", Objective: "o", Minutes: 1, Level: "core", Tests: tests, Parts: []string{"9.1"}},
	})
	fixture.Write(t, l.root, two, "package two\n\nimport one \"github.com/protocluster/workshop/chapters/chapter9/01_one\"\n\nvar Do = one.Do\n")
	fixture.Write(t, l.root, one, "package one\n\nunfinished")
	l.run(0, "", "test", "9.2").Has("The reference solution stands in for One until")
	l.run(0, "", "report").Has("1 of 2 solved")

	l.solve()
	fixture.Write(t, l.root, one, fixture.Read(t, l.root, one)+"\nconst Mine = true\n")
	l.replace(two, "var Do", "var _ = one.Mine\n\nvar Do")
	l.run(0, "", "test", "9.1")
	l.run(0, "", "test", "9.2").Has("The tests run your One.").Excludes("stands in")
}

func TestParts_RequiredPartMustPass(t *testing.T) {
	variation(t)
	l := workshop(t)
	l.replace("chapters/chapter9/exercises.json", `"id": "9.2",`, `"id": "9.2", "runs": ["9.1"],`)
	fixture.Write(t, l.root, two, fixture.Read(t, l.root, "solutions/chapter9/02_two/two.go"))
	l.solve()
	l.replace(one, "n < 0", "n < -5")
	l.run(1, "", "test", "9.2").Has("has not passed its own tests", "go tool workshop test one")
	l.run(1, "", "test", "9.2", "-run", "Do")
	l.run(0, "", "report").Has("It runs One, which has not passed", "0 of 2 solved")

	l.solve() // correct, but never tested
	l.run(0, "", "test", "9.2")
	l.run(0, "", "next").Has("1 of 1 required steps done, plus 1 optional")
}

func TestLabUp_WarnsOfCodeThatHasNotPassed(t *testing.T) {
	l := workshop(t)
	tests := []string{"TestDo_RejectsNegative"}
	fixture.Manifest(t, l.root, []fixture.Exercise{
		{ID: "4.1", Dir: "01_one", Title: "One", Objective: "o", Minutes: 1, Level: "core", Tests: tests},
		{ID: "4.11", Dir: "11_lab", Title: "Lab", Objective: "o", Minutes: 1, Level: "lab", Tests: tests},
	})
	l.replace("chapters/chapter9/exercises.json", `"id": "9",`, `"id": "4",`)
	l.replace("chapters/chapter9/exercises.json", `"id": "4.11",`, `"id": "4.11", "runs": ["4.1"],`)
	t.Setenv("PATH", "") // without Docker, the lab doesn't start
	l.run(1, "", "lab", "up", "-code", "mine").Has("Warning:", "go tool workshop test one\n")
	l.run(1, "", "lab", "up", "-code", "solutions").Excludes("Warning:")
}
