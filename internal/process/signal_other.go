//go:build !unix

package process

import (
	"errors"
	"fmt"

	"github.com/protocluster/workshop/internal/console"
)

// Pause returns an error that wraps [errors.ErrUnsupported].
func (p *Process) Pause() error {
	return fmt.Errorf("pause %s on this operating system: %w", p.name(), errors.ErrUnsupported)
}

// Resume does nothing, because the process cannot have been paused.
func (p *Process) Resume() error { return nil }

// Terminate asks the process to exit gracefully. It sends a console interrupt, because
// Windows has no SIGTERM, so the command must have been passed to [console.Group].
func (p *Process) Terminate() error { return console.Interrupt(p.cmd) }
