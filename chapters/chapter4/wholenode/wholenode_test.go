package main

import (
	"encoding/json"
	"fmt"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/internal/testenv"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

func TestMain(m *testing.M) {
	testenv.ForgetServers()
	m.Run()
}

const root = "../../.."

// read returns a file of the repository.
func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	require.NoError(t, err)
	return string(text)
}

// build compiles a command of chapter 4, and returns its path.
func build(t *testing.T, name string, flags ...string) string {
	t.Helper()
	return processtest.Build(t, root, "./chapters/chapter4/"+name, flags...)
}

func freeAddresses(t *testing.T, n int) (addresses []string) {
	t.Helper()
	for _, port := range ports.Reserve(t, n) {
		addresses = append(addresses, fmt.Sprint("127.0.0.1:", port))
	}
	return addresses
}

// lessonArguments returns what follows the address in the commands that start three members in the lesson.
func lessonArguments(t *testing.T) []string {
	t.Helper()
	_, section, _ := strings.Cut(read(t, "chapters/chapter4/19_whole/README.md"), "\n### Run it by hand\n")
	section, _, _ = strings.Cut(section, "\n#")
	commands := regexp.MustCompile(`(?m)^go run \./chapters/chapter4/wholenode -listen \S+ (.*)`).FindAllStringSubmatch(section, -1)
	require.Len(t, commands, 3)
	return strings.Fields(commands[0][1])
}

// killAndRestart follows the lesson with the reference solution, on free ports. It returns how long the failover took.
func killAndRestart(t *testing.T, consul string) time.Duration {
	t.Helper()
	args := lessonArguments(t)
	program, members := build(t, "wholenode", "-tags=reference"), map[string]*processtest.Process{}
	join := func(address string) {
		members[address] = processtest.Start(t, exec.Command(program, append([]string{"-consul", consul, "-listen", address}, args...)...))
	}
	for _, address := range freeAddresses(t, 3) {
		join(address)
	}
	var host string
	for _, p := range members {
		host = p.Expect(t.Context(), `(?s)view \d+: \[\S+ \S+ \S+\](?:.*user/123 on (\S+): visit){3}`)[1]
	}

	members[host].Kill()
	killed := time.Now()
	delete(members, host)
	var heir string
	for _, p := range members {
		heir = p.Expect(t.Context(), `(?s)view \d+: \[\S+ \S+ \S+\].*view \d+: \[\S+ \S+\].*user/123 on (\S+): visit [1-4]\n`)[1]
	}
	took := time.Since(killed)
	require.Contains(t, members, heir)

	join(host)
	members[host].Expect(t.Context(), `(?s)user/123 starts here.*user/123 on `+regexp.QuoteMeta(host)+`: visit`)
	members[heir].Expect(t.Context(), `(?s)view \d+: \[\S+ \S+\].*user/123 starts here.*user/123 stops here`)
	return took
}

func TestLesson_ActorMovesAwayAndBack(t *testing.T) {
	t.Parallel()
	consul := freeAddresses(t, 1)[0]
	processtest.Start(t, exec.Command(build(t, "fakeconsul"), "-listen", consul)).Expect(t.Context(), "starting a fake Consul")
	killAndRestart(t, consul)
}

func TestMistakes_GetOneLineWithTheFix(t *testing.T) {
	t.Parallel()
	program := build(t, "wholenode", "-overlay="+stubOverlay(t))
	fake := httptest.NewServer(consultest.NewServer())
	defer fake.Close()
	consul, absent := fake.Listener.Addr().String(), freeAddresses(t, 1)[0]

	for name, c := range map[string]struct {
		args []string
		want string
	}{
		"no Consul":     {[]string{"-consul", absent}, "go run ./chapters/chapter4/fakeconsul"},
		"the variable":  {nil, "no Consul answers at http://" + absent},
		"port in use":   {[]string{"-consul", consul, "-listen", consul}, "a free port, as in -listen"},
		"unsolved stub": {[]string{"-consul", consul, "123"}, "go tool workshop test whole-cluster"},
		"bad pause":     {[]string{"-consul", consul, "-pause", "-1s"}, "as in -pause 10s"},
		"late flag":     {[]string{"-consul", consul, "123", "-listen", "127.0.0.1:0"}, "put the flags first"},
	} {
		cmd := exec.CommandContext(t.Context(), program, c.args...)
		cmd.Env = append(os.Environ(), "CONSUL_HTTP_ADDR=http://"+absent) // -consul overrides it
		out, err := cmd.CombinedOutput()
		require.Error(t, err, name)
		assert.Regexp(t, `^.*`+regexp.QuoteMeta(c.want)+`.*\n$`, string(out), name)
	}
}

// stubOverlay returns a file for go build -overlay that replaces the learner's code with the stub.
func stubOverlay(t *testing.T) string {
	t.Helper()
	const dir = "chapters/chapter4/19_whole/"
	own, err := filepath.Glob(filepath.Join(root, dir, "*.go"))
	require.NoError(t, err)
	replace := map[string]string{}
	for _, file := range own {
		replace[dir+filepath.Base(file)] = ""
	}
	for _, name := range []string{"whole.go", "env.go"} {
		stub := "exercises_test/testdata/stubs/chapter4/19_whole/" + name + ".txt"
		read(t, stub) // so that the test cache sees it
		replace[dir+name] = stub
	}
	return overlay(t, replace)
}

// overlay returns a file for go build -overlay that replaces each key's file with its value's. Paths are relative to root.
func overlay(t *testing.T, replace map[string]string) string {
	t.Helper()
	text, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "overlay.json")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	return file
}
