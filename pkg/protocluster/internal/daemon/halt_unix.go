//go:build unix

package daemon

import (
	"errors"
	"os"
	"syscall"
)

// Halt pauses the process until Resume is called. It waits for every thread to stop,
// since a running thread could still answer a request. Calls to Halt and Resume must
// alternate.
func (d *Daemon) Halt() {
	d.t.Helper()
	d.signal(syscall.SIGSTOP)
	var status syscall.WaitStatus
	_, err := syscall.Wait4(d.cmd.Process.Pid, &status, syscall.WUNTRACED, nil)
	for errors.Is(err, syscall.EINTR) {
		_, err = syscall.Wait4(d.cmd.Process.Pid, &status, syscall.WUNTRACED, nil)
	}
	if err != nil || !status.Stopped() {
		d.t.Fatalf("%s did not stop: wait status %#x, %v", d.args[0], status, err)
	}
}

// Resume undoes Halt.
func (d *Daemon) Resume() { d.signal(syscall.SIGCONT) }

func (d *Daemon) signal(s os.Signal) {
	d.t.Helper()
	if err := d.cmd.Process.Signal(s); err != nil {
		d.t.Fatal(err)
	}
}
