//go:build !unix

package pgserver

import "syscall"

func ordinary() *syscall.SysProcAttr { return nil }

func own(string) error { return nil }
