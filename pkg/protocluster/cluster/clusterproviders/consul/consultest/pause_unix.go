//go:build unix

package consultest

import (
	"errors"
	"os"
	"syscall"
)

// Pause suspends the process until [Agent.Resume] is called. It waits until every thread
// has stopped, because a thread can still answer requests just after the signal is sent.
// Calls to Pause and Resume must alternate.
func (a *Agent) Pause() {
	a.t.Helper()
	a.signal(syscall.SIGSTOP)
	var status syscall.WaitStatus
	_, err := syscall.Wait4(a.cmd.Process.Pid, &status, syscall.WUNTRACED, nil)
	for errors.Is(err, syscall.EINTR) {
		_, err = syscall.Wait4(a.cmd.Process.Pid, &status, syscall.WUNTRACED, nil)
	}
	if err != nil || !status.Stopped() {
		a.t.Fatalf("Consul did not stop: wait status %#x, %v", status, err)
	}
}

// Resume undoes [Agent.Pause].
func (a *Agent) Resume() { a.signal(syscall.SIGCONT) }

func (a *Agent) signal(s os.Signal) {
	a.t.Helper()
	if err := a.cmd.Process.Signal(s); err != nil {
		a.t.Fatal(err)
	}
}
