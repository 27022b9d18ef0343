//go:build unix

package dockerlab_test

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.ForgetServers()
	m.Run()
}

// fake is a lab whose PATH contains only Go and a shell script that stands in for docker.
type fake struct {
	*dockerlab.Lab

	t      *testing.T
	root   string
	bin    string
	logged []string
}

// healthy is the output of docker ps for a healthy lab.
const healthy = `c0|consul|running|Up 9 seconds (healthy)
c1|member-1|running|Up 7 seconds (healthy)
c2|member-2|running|Up 7 seconds (healthy)
c3|member-3|running|Up 7 seconds (healthy)
c4|client|running|Up 5 seconds (healthy)`

// defaultCases holds the fake docker's default responses.
const defaultCases = `
version*) echo amd64 ;;
"compose version") ;;
ps*) cat "$ROOT/ps" ;;
inspect*) for c in "$@"; do
	case $c in c[1-3])
		echo member-${c#c} $(cat $ROOT/networks-$c 2>/dev/null || echo test_store test_state test_link-1-2 test_link-1-3 test_link-2-3 test_link-${c#c}-client) ;;
	esac
done ;;
exec*) cat "$ROOT/report" ;;
"network ls"*) echo n1 n2 ;;
"volume ls"*) echo v1 ;;
`

// machine returns a fake lab. The cases are shell case clauses that match docker's
// arguments and take precedence over the defaults. If cases is empty, docker is not
// installed.
func machine(t *testing.T, cases string) *fake {
	t.Helper()
	f := &fake{t: t, bin: t.TempDir()}
	exercise := fixture.Exercise{ID: "9.11", Dir: "11_lab", Title: "Lab", Objective: "All.", Minutes: 10, Level: "lab", Tests: []string{"TestAll"}}
	f.root = fixture.Workshop(t, []fixture.Exercise{exercise}, map[string]string{
		"cmd/member/main.go": "package main\n\nfunc main() {}\n",
		"ps":                 healthy,
	})
	program, err := exec.LookPath("go")
	if err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", f.bin+string(filepath.ListSeparator)+filepath.Dir(program))
	t.Setenv("CONSUL_IMAGE", "")
	t.Setenv("POSTGRES_IMAGE", "")
	t.Setenv("POSTGRES_BIN", "/nowhere")
	t.Setenv("FAKE_ROOT", f.root) // the script changes to it, so that the cases need not quote their paths
	if cases != "" {
		script := "#!/bin/sh\nPATH=/bin:/usr/bin\ncd \"$FAKE_ROOT\" || exit\nROOT=.\necho \"$*\" >> $ROOT/calls\ncase \"$*\" in\n" + cases + defaultCases + "esac\n"
		if err := os.WriteFile(filepath.Join(f.bin, "docker"), []byte(script), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	c, err := course.Load(f.root)
	if err != nil {
		t.Fatal(err)
	}
	f.Lab = dockerlab.Open(c, "test", func(format string, args ...any) { f.logged = append(f.logged, fmt.Sprintf(format, args...)) })
	f.LoadFile = filepath.Join(f.root, "loadavg")
	return f
}

// calls returns the arguments of each docker invocation so far.
func (f *fake) calls() []string {
	f.t.Helper()
	text, err := os.ReadFile(filepath.Join(f.root, "calls"))
	if os.IsNotExist(err) {
		return nil
	}
	if err != nil {
		f.t.Fatal(err)
	}
	return strings.Split(strings.TrimSpace(string(text)), "\n")
}

// runs writes the state file of a running lab.
func (f *fake) runs(port, clientPort int) {
	f.t.Helper()
	text, err := json.Marshal(map[string]any{"code": "library", "port": port, "clientPort": clientPort, "token": token, "since": start})
	if err != nil {
		f.t.Fatal(err)
	}
	fixture.Write(f.t, f.root, dockerlab.Dir+"/test/state.json", string(text))
}

const token = "the token of the lab"

// start is the time at which the lab and its client started.
var start = time.Date(2026, 1, 2, 15, 4, 0, 0, time.UTC)

// sees makes the client return r as its report.
func (f *fake) sees(r *checker.Report) {
	f.t.Helper()
	text, err := json.Marshal(r)
	if err != nil {
		f.t.Fatal(err)
	}
	fixture.Write(f.t, f.root, "report", string(text))
	if f.Now == nil && !r.Until.IsZero() { // no clock skew
		f.Now = func() time.Time { return r.Until }
	}
}

// did writes actions to the lab's action log.
func (f *fake) did(actions ...dockerlab.Action) {
	f.t.Helper()
	var lines strings.Builder
	for _, a := range actions {
		text, err := json.Marshal(a)
		if err != nil {
			f.t.Fatal(err)
		}
		lines.Write(append(text, '\n'))
	}
	fixture.Write(f.t, f.root, dockerlab.Dir+"/test/actions.jsonl", lines.String())
}

// port returns a free port.
func port(t *testing.T) int {
	t.Helper()
	free, err := ports.Free(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	return free[0]
}
