package main

import (
	"context"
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
	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/testenv"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

func TestMain(m *testing.M) {
	testenv.ForgetServers()
	m.Run()
}

const root = "../../.."

// read returns a file of the repository. Reading a file also keeps go test from caching a result after that file has changed.
func read(t *testing.T, name string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, name))
	require.NoError(t, err)
	return string(text)
}

// build compiles a command of chapter 4, and returns its path.
func build(t *testing.T, name string, flags ...string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), name+".exe")
	args := append(append([]string{"build", "-ldflags=-s -w", "-o", program}, flags...), "../"+name)
	out, err := exec.CommandContext(t.Context(), "go", args...).CombinedOutput()
	require.NoError(t, err, "%s", out)
	return program
}

func freeAddresses(t *testing.T, n int) (addresses []string) {
	t.Helper()
	for _, port := range ports.Reserve(t, n) {
		addresses = append(addresses, fmt.Sprint("127.0.0.1:", port))
	}
	return addresses
}

func start(t *testing.T, program string, args ...string) *process.Process {
	t.Helper()
	p, err := process.Start(exec.CommandContext(t.Context(), program, args...))
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	return p
}

// await waits until p's output matches pattern, and returns the submatches.
func await(t *testing.T, p *process.Process, pattern string) (match []string) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	expected := regexp.MustCompile(pattern)
	require.NoError(t, p.Await(ctx, func(context.Context) bool {
		match = expected.FindStringSubmatch(p.Output())
		return match != nil
	}), "waiting for %s", pattern)
	return match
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
	for _, name := range []string{"whole.go", "host.go", "views.go", "env.go"} {
		read(t, "solutions/chapter4/19_whole/"+name)
	}
	args := lessonArguments(t)
	program, members := build(t, "wholenode", "-tags=reference"), map[string]*process.Process{}
	join := func(address string) {
		members[address] = start(t, program, append([]string{"-consul", consul, "-listen", address}, args...)...)
	}
	for _, address := range freeAddresses(t, 3) {
		join(address)
	}
	var host string
	for _, p := range members {
		host = await(t, p, `(?s)view \d+: \[\S+ \S+ \S+\](?:.*user/123 on (\S+): visit){3}`)[1]
	}

	members[host].Kill()
	killed := time.Now()
	delete(members, host)
	var heir string
	for _, p := range members {
		heir = await(t, p, `(?s)view \d+: \[\S+ \S+ \S+\].*view \d+: \[\S+ \S+\].*user/123 on (\S+): visit [1-4]\n`)[1]
	}
	took := time.Since(killed)
	require.Contains(t, members, heir)

	join(host)
	await(t, members[host], `(?s)user/123 starts here.*user/123 on `+regexp.QuoteMeta(host)+`: visit`)
	await(t, members[heir], `(?s)view \d+: \[\S+ \S+\].*user/123 starts here.*user/123 stops here`)
	return took
}

func TestLesson_ActorMovesAwayAndBack(t *testing.T) {
	t.Parallel()
	read(t, "chapters/chapter4/fakeconsul/main.go")
	consul := freeAddresses(t, 1)[0]
	await(t, start(t, build(t, "fakeconsul"), "-listen", consul), "starting a fake Consul")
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
	own, err := filepath.Glob("../19_whole/*.go")
	require.NoError(t, err)
	replace := map[string]string{}
	for _, file := range own {
		replace[file] = ""
	}
	for _, name := range []string{"whole.go", "env.go"} {
		replace[filepath.Join("../19_whole", name)] = filepath.Join(root, "exercises_test/testdata/stubs/chapter4/19_whole", name+".txt")
	}
	return overlay(t, replace)
}

// overlay returns a file for go build -overlay that replaces each key's file with its value's.
func overlay(t *testing.T, replace map[string]string) string {
	t.Helper()
	text, err := json.Marshal(map[string]map[string]string{"Replace": replace})
	require.NoError(t, err)
	file := filepath.Join(t.TempDir(), "overlay.json")
	require.NoError(t, os.WriteFile(file, text, 0o600))
	return file
}
