//go:build integration

package browser_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/process/processtest"
)

const root = "../.."

// waitTimeout limits each wait for the page.
const waitTimeout = 40 * time.Second

// demo is a running cmd/demo process. It serves the dashboard for three members on a
// private Consul server, with load on 1,000 users.
type demo struct {
	page string // dashboard URL

	mu         sync.Mutex
	processes  map[string]int // member PIDs by name; guarded by mu
	memberPage string         // URL of m1's own dashboard, once known; guarded by mu
}

// demoCommand builds the demo, and returns a command that runs it on Consul.
func demoCommand(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	args = append(args, "-plain", "-provider", "consul", "-member", processtest.Build(t, root, "./cmd/member"), "-consul", consul(t))
	return exec.Command(processtest.Build(t, root, "./cmd/demo"), args...)
}

// startDemo builds and starts the demo, and stops it when the test ends.
func startDemo(t *testing.T) *demo {
	t.Helper()
	d := &demo{processes: make(map[string]int)}
	cmd := demoCommand(t, "-page", "127.0.0.1:0")
	cmd.Stdout = process.Lines(d.read)
	p := processtest.Start(t, cmd)
	t.Cleanup(func() {
		_ = p.Signal(os.Interrupt) // the demo stops its members
		<-p.Done()
	})
	d.page = p.Expect(t.Context(), `open the dashboard at (http://\S+)\s`)[1]
	if d.ownPage() == "" {
		t.Fatal("timed out waiting for the demo to print its dashboard URL")
	}
	return d
}

// consul returns the path of the Consul binary.
func consul(t *testing.T) string {
	t.Helper()
	if program := os.Getenv("CONSUL_BIN"); program != "" {
		return program
	}
	if program, err := exec.LookPath("consul"); err == nil {
		return program
	}
	program, err := filepath.Abs(root + "/.bin/consul")
	if err == nil {
		_, err = os.Stat(program)
	}
	if err != nil {
		t.Fatalf("Consul not found: %v; run make consul or set CONSUL_BIN", err)
	}
	return program
}

var (
	isUp       = regexp.MustCompile(`(m\d+) is up at \S+, process (\d+)`)
	memberPage = regexp.MustCompile(`m1 has one at (http://\S+)`)
)

// read parses a line of the demo's output.
func (d *demo) read(text []byte) {
	d.mu.Lock()
	defer d.mu.Unlock()
	line := string(text)
	if match := isUp.FindStringSubmatch(line); match != nil {
		d.processes[match[1]], _ = strconv.Atoi(match[2])
	}
	if strings.Contains(line, "m1 exited") {
		d.memberPage = ""
	}
	if match := memberPage.FindStringSubmatch(line); match != nil {
		d.memberPage = match[1]
	}
}

// ownPage returns the URL of m1's dashboard, which changes each time m1 starts.
func (d *demo) ownPage() string {
	for deadline := time.Now().Add(waitTimeout); time.Now().Before(deadline); <-time.After(10 * time.Millisecond) {
		d.mu.Lock()
		page := d.memberPage
		d.mu.Unlock()
		if page != "" {
			return page
		}
	}
	return ""
}

// signal sends a signal to a member's process.
func (d *demo) signal(t *testing.T, member string, s syscall.Signal) {
	t.Helper()
	d.mu.Lock()
	process := d.processes[member]
	d.mu.Unlock()
	if process == 0 {
		t.Fatalf("no process for member %q", member)
	}
	if err := syscall.Kill(process, s); err != nil {
		t.Fatal(fmt.Errorf("%v to %s: %w", s, member, err))
	}
}
