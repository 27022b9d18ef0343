package membership

import (
	"errors"
	"fmt"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// lockUntilExit locks a directory for the rest of the process's life, and returns a name for
// the lock. The open directory pins its inode, so no other lock can have the same name while
// the process exists, even if the directory is deleted.
func lockUntilExit(dir string) (name string, err error) {
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil || len(boot) < 32 {
		return "", errors.Join(errors.New("the machine has no boot ID"), err)
	}
	// not an os.File, which the garbage collector would close
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return "", err
	}
	var inode unix.Stat_t
	var fs unix.Statfs_t
	err = errors.Join(unix.Fstat(fd, &inode), unix.Fstatfs(fd, &fs))
	local := []uint32{unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.TMPFS_MAGIC}
	switch {
	case err != nil:
	case !slices.Contains(local, uint32(fs.Type)): // other file systems may lose locks or reuse inode numbers
		err = errors.New("the file system is not ext4, XFS, Btrfs or tmpfs")
	default:
		if err = unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
			err = errors.New("another node has locked it")
		}
	}
	if err != nil {
		return "", errors.Join(err, unix.Close(fd))
	}
	return digest(string(boot), fmt.Sprint(inode.Dev), fmt.Sprint(inode.Ino)), nil
}
