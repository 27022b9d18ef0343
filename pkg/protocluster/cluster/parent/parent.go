//go:build linux || darwin

package parent

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/parentlink"
)

// linkFile is the link's file descriptor in the child, the first after the standard
// streams.
const linkFile = 3

// Run starts the program again as a child process, and returns only in the child. The
// original process becomes the parent. It exits with the child's status, or with 128 plus
// the signal number if a signal killed the child. If the child cannot be started, Run
// logs the reason and returns, and the program runs without a parent.
//
// The parent forwards SIGTERM, SIGINT, SIGHUP, SIGQUIT, SIGUSR1 and SIGUSR2 to the child,
// so the child receives a signal twice if it is sent to both processes. Because a
// terminal does that for Ctrl-C and Ctrl-\, a parent in the terminal's foreground does
// not forward SIGINT or SIGQUIT, whatever their source. To stop such a program with kill,
// send SIGTERM.
//
// Call Run once, at the start of main. Any code before it runs in both processes. A nil
// config selects the defaults.
func Run(config *Config) {
	if link := parentlink.Adopt(); link != nil {
		go func() {
			link.Await()
			_ = unix.Kill(os.Getpid(), unix.SIGKILL) // Linux does this automatically, but macOS does not
		}()
		return
	}
	config = config.complete()
	status, err := supervise(config)
	if err != nil {
		config.Logger.Warn("parent: running without a parent process; if this process exits, the other members will "+
			"wait for its lease to expire", "error", err)
		return
	}
	os.Exit(status) //nolint:forbidigo // the parent must not go on to run the program
}

// supervise starts the child, waits for it to exit, notifies the other members and
// returns the child's status.
func supervise(config *Config) (status int, err error) {
	child, err := parentlink.NewChild()
	if err != nil {
		return 0, err
	}
	program, err := os.Executable()
	if err != nil {
		return 0, err
	}
	runtime.LockOSThread() // Linux kills the child when the thread that started it exits
	defer runtime.UnlockOSThread()
	signals := catch()
	defer signals.release()
	process, err := os.StartProcess(program, os.Args, &os.ProcAttr{
		Env:   append(os.Environ(), child.Entry(linkFile)),
		Files: []*os.File{os.Stdin, os.Stdout, os.Stderr, child.Link()},
		Sys:   attributes(),
	})
	if err != nil {
		return 0, err
	}
	go signals.forward(process)
	followed := make(chan struct{})
	go func() {
		defer close(followed)
		child.Follow()
	}()
	ended, err := await(process.Pid)
	if err != nil {
		return 0, errors.Join(err, process.Kill())
	}
	child.Ended()
	<-followed
	status = statusOf(ended)
	config.notify(child, process.Pid, reason(ended))
	return status, nil
}

// await waits until every thread of the process has exited. It also reaps other
// processes, because PID 1 in a container inherits all orphans.
func await(pid int) (syscall.WaitStatus, error) {
	for {
		var status syscall.WaitStatus
		switch ended, err := syscall.Wait4(-1, &status, 0, nil); {
		case errors.Is(err, syscall.EINTR):
		case err != nil:
			return 0, os.NewSyscallError("wait4", err)
		case ended == pid && (status.Exited() || status.Signaled()):
			return status, nil
		}
	}
}

func statusOf(s syscall.WaitStatus) int {
	if s.Signaled() {
		return 128 + int(s.Signal())
	}
	return s.ExitStatus()
}

func reason(s syscall.WaitStatus) string {
	if s.Signaled() {
		return "signal: " + s.Signal().String()
	}
	return fmt.Sprint("status ", s.ExitStatus())
}
