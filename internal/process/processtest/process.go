// Package processtest builds programs and runs them for the duration of a test.
package processtest

import (
	"context"
	"io"
	"os/exec"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/process"
)

// defaultTimeout limits a wait whose context has no deadline.
const defaultTimeout = time.Minute

// A Process is a child process of a test. Expect and Stop must be called from the test's goroutine.
type Process struct {
	*process.Process

	t   testing.TB
	cmd *exec.Cmd
	log transcript
}

// Start starts cmd as [process.Start] does, and kills it when the test ends. If the test has failed, it then logs the output.
func Start(t testing.TB, cmd *exec.Cmd) *Process {
	t.Helper()
	p := &Process{t: t, cmd: cmd}
	if cmd.Stdout == nil {
		cmd.Stdout = io.Discard
	}
	cmd.Stdout = io.MultiWriter(&p.log, cmd.Stdout)

	var err error
	p.Process, err = process.Start(cmd)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Kill()
		if t.Failed() {
			t.Logf("%s:\n%s", cmd, p.Output())
		}
	})
	return p
}

// Output returns all of the process's output so far.
func (p *Process) Output() string {
	p.log.mu.Lock()
	defer p.log.mu.Unlock()
	return p.log.text.String()
}

// Expect waits until the output matches a regular expression, and returns the match and its submatches. It fails the
// test if the process exits or ctx is done first. If ctx has no deadline, Expect waits for a minute.
func (p *Process) Expect(ctx context.Context, pattern string) []string {
	p.t.Helper()
	if _, ok := ctx.Deadline(); !ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultTimeout)
		defer cancel()
	}

	expected := regexp.MustCompile(pattern)
	err := p.Await(ctx, func(context.Context) bool { return expected.MatchString(p.Output()) })
	match := expected.FindStringSubmatch(p.Output()) // the process may have printed it just before it exited
	if match == nil {
		p.t.Fatalf("waiting for output that matches %#q: %v", pattern, err)
	}
	return match
}

// Stop terminates the process and waits for it to exit. It fails the test if ctx is done first.
// Call Wait for the exit status.
func (p *Process) Stop(ctx context.Context) {
	p.t.Helper()
	if err := p.Terminate(); err != nil {
		p.t.Fatal(err)
	}
	select {
	case <-p.Done():
	case <-ctx.Done():
		p.t.Fatalf("%s did not exit in time", p.cmd)
	}
}

// A transcript is a writer that retains everything.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (t *transcript) Write(b []byte) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.text.Write(b)
}
