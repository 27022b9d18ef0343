//go:build unix

package pgserver

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"syscall"
)

// Freeze suspends the server and its sessions, which then neither respond nor close their connections.
// Call thaw before End or Remove.
func (s *Server) Freeze(ctx context.Context) (thaw func(), err error) {
	if err := s.process.Pause(); err != nil {
		return nil, err
	}
	// Each child has its own process group. Their IDs stay valid, because a paused parent reaps none.
	children, err := exec.CommandContext(ctx, "pgrep", "-P", strconv.Itoa(s.process.Pid())).Output()
	if err != nil {
		return nil, errors.Join(fmt.Errorf("pgrep: %w", err), s.process.Resume())
	}
	signal := func(with syscall.Signal) {
		for child := range strings.FieldsSeq(string(children)) {
			if pid, err := strconv.Atoi(child); err == nil {
				_ = syscall.Kill(pid, with) // it may have exited
			}
		}
	}
	signal(syscall.SIGSTOP)
	return func() {
		signal(syscall.SIGCONT)
		_ = s.process.Resume() // fails only if the server has exited
	}, nil
}
