//go:build unix

package process

import (
	"errors"
	"fmt"
	"syscall"
)

// Pause suspends the process until Resume is called. It waits until every thread has
// stopped, because a thread can still answer a request just after the signal is sent.
// Calls to Pause and Resume must alternate.
func (p *Process) Pause() error {
	if err := p.Signal(syscall.SIGSTOP); err != nil {
		return err
	}
	for {
		var status syscall.WaitStatus
		switch _, err := syscall.Wait4(p.Pid(), &status, syscall.WUNTRACED, nil); {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return fmt.Errorf("pause %s: %w", p.name(), err)
		case !status.Stopped():
			return fmt.Errorf("pause %s: the process exited with wait status %#x", p.name(), status)
		default:
			return nil
		}
	}
}

// Resume undoes Pause.
func (p *Process) Resume() error { return p.Signal(syscall.SIGCONT) }

// Terminate asks the process to exit gracefully.
func (p *Process) Terminate() error { return p.Signal(syscall.SIGTERM) }
