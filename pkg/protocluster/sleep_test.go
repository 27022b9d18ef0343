package protocluster_test

import (
	"bytes"
	"os"
	"testing"
)

// Code that sleeps depends on timing. A test passes virtual time with testkit.Advance instead.
func TestNoSleeps(t *testing.T) {
	for _, root := range []string{".", "../../cmd"} {
		for _, file := range goFiles(t, root) {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			if bytes.Contains(text, []byte("time"+".Sleep(")) {
				t.Errorf("%s sleeps; use testkit.Advance in a bubble, or wait for an event", file)
			}
		}
	}
}
