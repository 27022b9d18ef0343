//go:build !unix

package pgserver

import "syscall"

func unprivileged() *syscall.SysProcAttr { return nil }

func chown(string) error { return nil }
