//go:build unix

package pgserver

import (
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// ordinary has a process run as another user if this one is root, whom PostgreSQL refuses.
func ordinary() *syscall.SysProcAttr {
	uid, gid, ok := another()
	if !ok {
		return nil
	}
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
}

// own gives dir to that user.
func own(dir string) error {
	if uid, gid, ok := another(); ok {
		return os.Chown(dir, uid, gid)
	}
	return nil
}

func another() (uid, gid int, ok bool) {
	if os.Getuid() != 0 {
		return 0, 0, false
	}
	for _, name := range []string{"postgres", "nobody"} {
		if u, err := user.Lookup(name); err == nil {
			uid, _ = strconv.Atoi(u.Uid)
			gid, _ = strconv.Atoi(u.Gid)
			return uid, gid, true
		}
	}
	return 65534, 65534, true
}
