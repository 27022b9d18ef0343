//go:build !unix

package main

import "errors"

var errNoPause = errors.New("demo: pausing a process is not supported on this operating system")

// stop is not supported on this operating system.
func (p *process) stop() error { return errNoPause }

// resume undoes stop.
func (p *process) resume() error { return errNoPause }
