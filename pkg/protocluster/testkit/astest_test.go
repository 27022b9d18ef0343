package testkit_test

import "testing"

// exampleTest is the function that an example last passed to asTest.
var exampleTest func(*testing.T)

// asTest lets an example, which has no testing.T, declare a test for TestExamples_Slow to run.
func asTest(f func(*testing.T)) { exampleTest = f }

func TestExamples_Slow(t *testing.T) {
	for name, example := range map[string]func(){"RunGrain": ExampleRunGrain, "Explore": ExampleExplore} {
		example()
		t.Run(name, exampleTest)
	}
}
