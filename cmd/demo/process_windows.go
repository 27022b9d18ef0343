package main

import (
	"os/exec"

	"github.com/protocluster/workshop/internal/console"
)

// prepare puts the process in its own process group, which terminate requires.
func prepare(cmd *exec.Cmd) { console.Group(cmd) }

// terminate asks the process to exit gracefully. It sends a console interrupt, because
// Windows has no SIGTERM.
func (p *process) terminate() error { return console.Interrupt(p.cmd) }
