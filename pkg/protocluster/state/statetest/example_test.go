package statetest_test

import (
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/state/statetest"
)

// This example shows the body of a test function for a store. Replace memory.New with your
// own constructor, and close each store with t.Cleanup.
func ExampleTestStore() {
	testMyStore := func(t *testing.T) {
		statetest.TestStore(t, func(testing.TB) state.Store { return memory.New() })
	}
	_ = testMyStore // declare it at the top level as TestMyStore, and go test runs it
	// Output:
}
