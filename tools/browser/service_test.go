//go:build integration

package browser_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/protocluster/workshop/internal/process/processtest"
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

// startService starts a member in the program's directory. It returns the URLs that the member has logged, by the
// message of the log line.
func startService(t *testing.T, program string, args ...string) map[string]string {
	t.Helper()
	cmd := exec.Command(program, append(args, "-api", "127.0.0.1:0")...)
	cmd.Dir = filepath.Dir(program)
	member := processtest.Start(t, cmd)
	member.Expect(t.Context(), `"msg":"up"`)

	urls := make(map[string]string)
	for text := range strings.Lines(member.Output()) {
		var line struct{ Msg, URL string }
		_ = json.Unmarshal([]byte(text), &line)
		urls[line.Msg] = strings.TrimSuffix(line.URL, "/") + "/"
	}
	return urls
}
