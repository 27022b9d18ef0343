package main

import (
	"os"
	"runtime/debug"
	"testing"
)

// TestExplore runs explore -short, or explore -all if EXPLORE=all. Running it as a test
// lets the go command cache the result until the model changes.
func TestExplore(t *testing.T) {
	how := "-short"
	if os.Getenv("EXPLORE") == "all" {
		how = "-all"
	}
	defer debug.SetGCPercent(debug.SetGCPercent(25)) // as main does
	if run(t.Context(), []string{how}, os.Stdout, os.Stderr) != 0 {
		t.Errorf("explore %s failed; see the output above", how)
	}
}
