package explore

import (
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
)

// The test replays itself. The replay fails on purpose, to show the schedule that it received.
func TestWindowsCommand_Replays(t *testing.T) {
	if os.Getenv("TESTKIT_INNER") != "" {
		t.Fatalf("replaying [%s]", os.Getenv(replayVariable))
	}
	t.Setenv("TESTKIT_INNER", "1")
	t.Setenv("GOFLAGS", "-vet=off")
	const plan = "lose@request:the+bank#1,kill@reply:cart/a#2"
	cmd := exec.CommandContext(t.Context(), "cmd")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: windowsCommand(plan, "^"+t.Name()+"$")}
	if out, _ := cmd.CombinedOutput(); !strings.Contains(string(out), "replaying ["+plan+"]") {
		t.Errorf("%s printed:\n%s", cmd.SysProcAttr.CmdLine, out)
	}
}
