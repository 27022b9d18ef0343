package main

import (
	"os/exec"

	"github.com/protocluster/workshop/internal/console"
)

// prepare puts the process in its own process group, which Terminate requires.
func prepare(cmd *exec.Cmd) { console.Group(cmd) }
