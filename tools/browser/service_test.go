//go:build integration

package browser_test

import (
	"bufio"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"
)

// TestMain keeps the services that the tests start away from the user's own database and cluster.
func TestMain(m *testing.M) {
	for _, entry := range os.Environ() {
		if name, _, _ := strings.Cut(entry, "="); strings.HasPrefix(name, "MEMBER_") {
			_ = os.Unsetenv(name)
		}
	}
	m.Run()
}

// buildService builds a program that calls service.Main into a directory of its own, and returns its path.
func buildService(t *testing.T, pkg string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), filepath.Base(pkg))
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-C", root, "-o", program, pkg).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return program
}

// startService starts a member in the program's directory. It returns the URLs that the member has logged, by the
// message of the log line.
func startService(t *testing.T, program string, args ...string) map[string]string {
	t.Helper()
	command := exec.Command(program, append(args, "-api", "127.0.0.1:0")...)
	command.Dir, command.Stderr = filepath.Dir(program), os.Stderr
	out, err := command.StdoutPipe()
	if err == nil {
		err = command.Start()
	}
	if err != nil {
		t.Fatal(err)
	}
	var reading sync.WaitGroup
	t.Cleanup(func() {
		_ = command.Process.Kill()
		reading.Wait()
		_ = command.Wait()
	})
	defer time.AfterFunc(waitTimeout, func() { _ = command.Process.Kill() }).Stop()
	urls, lines := make(map[string]string), bufio.NewScanner(out)
	for lines.Scan() {
		var line struct{ Msg, URL string }
		_ = json.Unmarshal(lines.Bytes(), &line)
		if urls[line.Msg] = strings.TrimSuffix(line.URL, "/") + "/"; line.Msg == "up" {
			reading.Go(func() {
				for lines.Scan() {
				}
			})
			return urls
		}
	}
	t.Fatalf("the member exited before it was up, and logged %v", urls)
	return nil
}
