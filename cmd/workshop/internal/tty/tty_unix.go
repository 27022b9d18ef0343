//go:build unix

package tty

import (
	"os"
	"os/signal"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	tick = 100 * time.Millisecond

	// In between, the terminal puts escape sequences around pasted text, so that even one pasted letter differs from a key.
	markPastes, unmarkPastes = "\x1b[?2004h", "\x1b[?2004l"
)

// awaitTick is for the changes that have no event, because other processes make them: the shell's, an editor's and those of "go tool".
func awaitTick() { <-time.After(tick) }

// A Terminal is in key mode from a call of Read until Restore: it needs no Enter and echoes nothing, but Ctrl-C and Ctrl-Z work.
type Terminal struct {
	fd  int // of the input
	out *os.File

	mu    sync.Mutex    // held during a read, so that the mode can't change under it
	lines *unix.Termios // the mode before the first read
	keys  bool          // key mode has been set, and not restored
}

// New returns the terminal with the given input and output, or nil if in is not a terminal. It changes nothing.
func New(in, out *os.File) *Terminal {
	fd := int(in.Fd()) //nolint:gosec // file descriptors fit in an int
	if _, err := unix.IoctlGetTermios(fd, getMode); err != nil {
		return nil
	}
	return &Terminal{fd: fd, out: out}
}

// Read returns the input that has arrived, or "" after a tenth of a second. A job in the background gets none.
func (t *Terminal) Read() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.inForeground() || t.enterKeyMode() != nil {
		awaitTick()
		return ""
	}
	// A read that waited itself would resume in the background, or in the shell's mode, after the job has been stopped.
	var ready unix.FdSet // macOS can't poll a terminal
	ready.Set(t.fd)
	if n, _ := unix.Select(t.fd+1, &ready, nil, nil, new(unix.NsecToTimeval(int64(tick)))); n <= 0 || !t.inForeground() {
		return ""
	}
	var input [4096]byte
	n, _ := unix.Read(t.fd, input[:]) // if the terminal is gone, the next call waits
	typed := input[:max(n, 0)]
	if t.asksToSuspend(typed) {
		t.stopJobLocked()
		return ""
	}
	return string(typed)
}

// asksToSuspend reports whether input would have stopped this job outside key mode, as Ctrl-Z does.
func (t *Terminal) asksToSuspend(input []byte) bool {
	if _, err := unix.IoctlGetInt(t.fd, unix.TIOCGPGRP); err != nil {
		return false // it is not the controlling terminal
	}
	key := t.lines.Cc[unix.VSUSP]
	return key != noKey && slices.Contains(input, key)
}

// inForeground reports whether the terminal is this job's to use. Only a controlling terminal has a background.
func (t *Terminal) inForeground() bool {
	own, _ := unix.Getpgid(0)
	foreground, err := unix.IoctlGetInt(t.fd, unix.TIOCGPGRP)
	return err != nil || foreground == own
}

// enterKeyMode sets the mode, unless it is still set. A shell resets it without notice when the job gets SIGSTOP.
func (t *Terminal) enterKeyMode() error {
	now, err := unix.IoctlGetTermios(t.fd, getMode)
	if err != nil || t.keys && now.Lflag&unix.ICANON == 0 {
		return err
	}
	if t.lines == nil {
		t.lines = now
	}
	t.keys = true
	keys := *t.lines
	keys.Lflag &^= unix.ICANON | unix.ECHO
	keys.Cc[unix.VMIN], keys.Cc[unix.VTIME] = 0, 0 // a read never blocks, even if Ctrl-C has discarded the input
	// Read handles Ctrl-Z. A signal could stop the parent process first, and the shell would then get the terminal in key mode.
	keys.Cc[unix.VSUSP] = noKey
	_, _ = t.out.WriteString(markPastes)
	return unix.IoctlSetTermios(t.fd, setMode, &keys)
}

// Restore leaves key mode, until the next call of Read.
func (t *Terminal) Restore() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.restore()
}

func (t *Terminal) restore() {
	if t.keys && t.inForeground() { // these fail only if the terminal is gone
		_ = unix.IoctlSetTermios(t.fd, setMode, t.lines)
		_, _ = t.out.WriteString(unmarkPastes)
	}
	t.keys = false
}

// HandleSignals makes the signals that stop or abort this program restore t first, which may be nil.
//
// A signal that stops it then stops every process of the shell's job. Otherwise a parent that doesn't stop would make the
// shell wait forever, and even Ctrl-C would have no effect.
func HandleSignals(t *Terminal) {
	if t == nil {
		t = &Terminal{}
	}
	stops, waits, aborts := make(chan os.Signal, 1), make(chan os.Signal, 1), make(chan os.Signal, 1)
	signal.Notify(stops, unix.SIGTSTP)
	signal.Notify(waits, unix.SIGTTIN, unix.SIGTTOU) // an editor, or a read of a line, needs the terminal
	signal.Notify(aborts, unix.SIGQUIT, unix.SIGABRT, unix.SIGILL, unix.SIGTRAP, unix.SIGSYS, unix.SIGSEGV, unix.SIGBUS, unix.SIGFPE)
	go func() {
		for {
			select {
			case <-stops:
				if t.stopJob(); len(stops) > 0 {
					<-stops // the forwarded copy
				}
			case <-waits:
				if !t.inForeground() {
					t.stopJob()
				}
			case s := <-aborts:
				t.mu.Lock() // for good, so that no read sets the mode again
				t.restore()
				signal.Stop(aborts)
				_ = unix.Kill(os.Getpid(), s.(unix.Signal))
			}
		}
	}()
}

// stopJob returns when the shell continues the job.
func (t *Terminal) stopJob() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.stopJobLocked()
}

func (t *Terminal) stopJobLocked() {
	group, _ := unix.Getpgid(0)
	if session, _ := unix.Getsid(0); session == group {
		return // no shell could continue it
	}
	t.restore()
	awaitTick() // for an editor to restore the terminal
	_ = unix.Kill(0, unix.SIGSTOP)
	awaitTick() // for that to take effect; SIGCONT would be no proof, because an editor's SIGTTOU discards it
	awaitTick() // for "go tool" to forward the signal, if it hadn't yet
}
