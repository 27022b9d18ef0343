package scale

import (
	"fmt"
	"os"
	"strconv"
	"time"

	"golang.org/x/sys/unix"
)

// usage returns the number of TCP data segments sent on each of this process's open connections,
// and the CPU time that the process has used.
func usage() (segments segmentCounts, used time.Duration, err error) {
	files, err := os.ReadDir("/proc/self/fd")
	if err != nil {
		return nil, 0, err
	}
	segments = make(segmentCounts)
	for _, f := range files {
		fd, err := strconv.Atoi(f.Name())
		if err != nil {
			continue
		}
		socket, err := unix.GetsockoptUint64(fd, unix.SOL_SOCKET, unix.SO_COOKIE)
		if err != nil { // fd is not a socket, or has been closed
			continue
		}
		if info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO); err == nil {
			segments[socket] = int64(info.Data_segs_out)
		}
	}
	var r unix.Rusage
	err = unix.Getrusage(unix.RUSAGE_SELF, &r)
	return segments, time.Duration(r.Utime.Nano() + r.Stime.Nano()), err
}

// allow raises the open file limit to cover both ends of the connections between all
// pairs of members.
func allow(members, connections int) error {
	const others = 200
	want := uint64(members*(members-1)*connections*2 + others)
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return err
	}
	if limit.Cur >= want {
		return nil
	}
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: want, Max: max(limit.Max, want)}); err != nil {
		return fmt.Errorf("scale: need %d open files, but the limit is %d; raise it with ulimit -n: %w", want, limit.Max, err)
	}
	return nil
}
