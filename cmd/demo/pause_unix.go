//go:build unix

package main

import "syscall"

// terminate asks the process to exit gracefully.
func (p *process) terminate() error { return p.signal(syscall.SIGTERM) }

// stop pauses the process, like kill -STOP.
func (p *process) stop() error { return p.signal(syscall.SIGSTOP) }

// resume undoes stop.
func (p *process) resume() error { return p.signal(syscall.SIGCONT) }
