package storetest

import (
	"os"
	"os/exec"
	"strings"
	"testing"
)

// This file lets a store's tests run the commands that the manual gives to administrators, so that they can't go out of date.

// Documented returns the code block of docs/databases.md that begins with start. The caller
// must be the test of a store's package.
func Documented(t testing.TB, start string) string {
	t.Helper()
	page, err := os.ReadFile("../../../../docs/databases.md")
	if err != nil {
		t.Fatal(err)
	}
	_, rest, ok := strings.Cut(string(page), "```text\n"+start)
	if !ok {
		t.Fatalf("no code block begins with %q", start)
	}
	rest, _, _ = strings.Cut(rest, "```")
	return start + rest
}

// RunDocumented runs the commands that [Documented] returns, in dir.
func RunDocumented(t testing.TB, dir, start string) {
	t.Helper()
	script := Documented(t, start)
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", script)
	cmd.Dir = dir
	const notFound = 127
	out, err := cmd.CombinedOutput()
	missing := cmd.Err != nil || cmd.ProcessState.ExitCode() == notFound
	if missing && os.Getenv("CI") != "true" {
		t.Skipf("a program is not installed: %v\n%s", err, out)
	} else if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}
}
