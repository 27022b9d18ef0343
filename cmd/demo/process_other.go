//go:build !linux && !windows

package main

import "os/exec"

// prepare does nothing, because only Linux can kill a child when its parent dies. This
// matters only if the demo itself is killed.
func prepare(*exec.Cmd) {}
