//go:build unix

package tty

import (
	"os"
	"os/signal"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	tick = 100 * time.Millisecond

	// In between, the terminal puts escape sequences around pasted text, so that even one pasted letter differs from a key.
	markPastes, unmarkPastes = "\x1b[?2004h", "\x1b[?2004l"
)

// A Terminal is in key mode from a call of Read until Restore: it needs no Enter and echoes nothing, but Ctrl-C and Ctrl-Z work.
type Terminal struct {
	in, out *os.File
	fd      int // of in

	mu      sync.Mutex    // held during a read, so that the mode can't change under it
	lines   *unix.Termios // the mode before the first read
	unguard func()        // nil unless in key mode
}

// New returns the terminal with the given input and output, or nil if in is not a terminal. It changes nothing.
func New(in, out *os.File) *Terminal {
	fd := int(in.Fd()) //nolint:gosec // file descriptors fit in an int
	if _, err := unix.IoctlGetTermios(fd, getMode); err != nil {
		return nil
	}
	return &Terminal{in: in, out: out, fd: fd}
}

// Read returns the input that has arrived, or "" after a tenth of a second. A job in the background gets none.
func (t *Terminal) Read() string {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.inForeground() || t.enterKeyMode() != nil {
		time.Sleep(tick)
		return ""
	}
	// A read that waited itself would resume in the shell's mode after SIGSTOP. macOS can't poll a terminal.
	var ready unix.FdSet
	ready.Set(t.fd)
	if n, _ := unix.Select(t.fd+1, &ready, nil, nil, new(unix.NsecToTimeval(int64(tick)))); n <= 0 || !t.inForeground() {
		return ""
	}
	var input [4096]byte
	n, _ := unix.Read(t.fd, input[:]) // if the terminal is gone, the next call waits
	return string(input[:max(n, 0)])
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
	if err != nil || t.unguard != nil && now.Lflag&unix.ICANON == 0 {
		return err
	}
	if t.lines == nil {
		t.lines = now
	}
	if t.unguard == nil {
		t.unguard = t.guard()
	}
	keys := *t.lines
	keys.Lflag &^= unix.ICANON | unix.ECHO
	keys.Cc[unix.VMIN], keys.Cc[unix.VTIME] = 0, 0 // a read never blocks, even if Ctrl-Z has discarded the input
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
	if t.unguard == nil {
		return
	}
	if t.inForeground() { // these fail only if the terminal is gone
		_ = unix.IoctlSetTermios(t.fd, setMode, t.lines)
		_, _ = t.out.WriteString(unmarkPastes)
	}
	t.unguard()
	t.unguard = nil
}

// StopWithJob makes Ctrl-Z restore t, which may be nil, and stop every process of the shell's job. "go tool" forwards
// that signal instead of stopping, so the shell would otherwise wait forever, and even Ctrl-C would have no effect.
func StopWithJob(t *Terminal) {
	if t == nil {
		t = &Terminal{}
	}
	stops := make(chan os.Signal, 1)
	signal.Notify(stops, unix.SIGTSTP)
	go func() {
		for range stops {
			if t.stopJob(); len(stops) > 0 {
				<-stops // the forwarded copy
			}
		}
	}()
}

// stopJob returns when the shell continues the job.
func (t *Terminal) stopJob() {
	group, _ := unix.Getpgid(0)
	if session, _ := unix.Getsid(0); session == group {
		return // no shell could continue it
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.restore()
	continued := make(chan os.Signal, 1)
	signal.Notify(continued, unix.SIGCONT)
	defer signal.Stop(continued)
	time.Sleep(tick) // for an editor to restore the terminal
	if unix.Kill(0, unix.SIGSTOP) == nil {
		<-continued
		time.Sleep(tick) // for "go tool" to forward the signal, if it hadn't yet
	}
}
