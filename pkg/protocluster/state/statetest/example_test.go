package statetest_test

import (
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/state/statetest"
)

// TestMyStore runs the conformance test. Replace memory.New with your own constructor, and
// close each store with t.Cleanup.
func TestMyStore(t *testing.T) {
	statetest.TestStore(t, func(testing.TB) state.Store { return memory.New() })
}

// Call TestStore from an ordinary test function, as TestMyStore does.
func ExampleTestStore() {
	_ = TestMyStore // go test runs it
	// Output:
}
