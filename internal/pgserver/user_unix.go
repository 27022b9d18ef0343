//go:build unix

package pgserver

import (
	"os"
	"os/user"
	"strconv"
	"syscall"
)

// unprivileged returns attributes that run a process as an unprivileged user if this process
// is root. PostgreSQL refuses to run as root.
func unprivileged() *syscall.SysProcAttr {
	uid, gid, ok := unprivilegedUser()
	if !ok {
		return nil
	}
	return &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}}
}

// chown makes the unprivileged user the owner of dir.
func chown(dir string) error {
	if uid, gid, ok := unprivilegedUser(); ok {
		return os.Chown(dir, uid, gid)
	}
	return nil
}

func unprivilegedUser() (uid, gid int, ok bool) {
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
