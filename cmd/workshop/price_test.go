package main

import (
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

// tag is a cost metrics file for 9.1 that reports a fixed number of calls.
const tag = `package one_test

import (
	"math/rand/v2"
	"testing"

	one "github.com/protocluster/workshop/chapters/chapter9/01_one"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestPrice(t *testing.T) {
	price.Tag(t, "The test calls Do.", func(_ *testing.T, s *story.Story, _ *rand.Rand) []price.Cost {
		s.Need(one.Do(1), story.Failure{Happened: "Do failed."})
		return []price.Cost{{What: "calls", Is: 12345, Least: 1, Why: "one is enough.", Source: "the others are for safety."}}
	})
}
`

func TestPrice_RequiresPassingCode(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := workshop(t)
	l.run(1, "", "price").Has("first solve an exercise that has cost metrics")
	fixture.Write(t, l.root, "exercises_test/chapter9/01_one/price_test.go", tag)
	l.run(1, "", "price", "9.1").Has("One must pass its tests", "go tool workshop test one")
	l.run(0, "", "price", "9.2").Has("Two has no cost metrics", "These exercises do: one.")
	l.solve()
	l.run(0, "", "test").Has("all 1 tests pass", "See your solution's cost metrics: go tool workshop price one").Excludes("git checkout")
	l.run(0, "", "price").Has("One: cost metrics", "The test calls Do.",
		"yours  solution  minimum\n  calls  12,345    12,345        1\n", "minimum   one is enough.", "both      the others are for safety.")
	fixture.Write(t, l.root, "exercises_test/chapter9/01_one/price_test.go", tag+"\nvar broken int = \"\"\n")
	l.run(0, "", "list").Has("done     One") // cost metrics do not affect progress
	l.run(1, "", "price", "9.1").Has("cannot measure costs", "price_test.go:19")
}
