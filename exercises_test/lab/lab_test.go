//go:build integration

package lab_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/ory/dockertest/v3"
	"github.com/ory/dockertest/v3/docker"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/internal/soak"
)

const project = "protocluster-lab-test"

// lab is a test's own lab, and the workshop binary that controls it.
type lab struct {
	testing.TB

	engine  engine
	root    string
	program string
	port    int
}

// open builds the workshop binary, and arranges to remove the lab when the test ends.
func open(t *testing.T) *lab {
	t.Helper()
	root, err := filepath.Abs("../..")
	require.NoError(t, err)
	l := &lab{TB: t, engine: engineOf(t), root: root, program: processtest.Build(t, root, "./cmd/workshop"), port: freePort(t)}
	require.NoError(t, os.RemoveAll(l.reportFile()))
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		out, err := l.run(ctx, "", "down")
		assert.NoError(t, err, "down: %s", out)
		assert.Empty(t, l.engine.left(t), "resources left after lab down")
	})
	return l
}

// freePort returns an unused port below the ephemeral range.
func freePort(t *testing.T) int {
	t.Helper()
	const first, last = 26000, 32000
	for _, i := range rand.Perm(last - first) {
		if listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", first+i)); err == nil {
			_ = listener.Close()
			return first + i
		}
	}
	t.Fatal("no free port")
	return 0
}

// run runs "workshop lab" with the given standard input and arguments.
func (l *lab) run(ctx context.Context, input string, args ...string) (string, error) {
	args = append([]string{"lab", "-project", project, "-port", fmt.Sprint(l.port)}, args...)
	command := exec.CommandContext(ctx, l.program, args...)
	command.Dir, command.Stdin = l.root, strings.NewReader(input)
	out, err := command.CombinedOutput()
	return string(out), err
}

// try is like run, but has a timeout and logs the output.
func (l *lab) try(args ...string) (string, error) {
	l.Helper()
	ctx, cancel := context.WithTimeout(l.Context(), 2*time.Minute)
	defer cancel()
	began := time.Now()
	out, err := l.run(ctx, "", args...)
	l.Logf("lab %s, %.1f s:\n%s", strings.Join(args, " "), time.Since(began).Seconds(), out)
	return out, err
}

// does is like try, but fails the test on error.
func (l *lab) does(args ...string) string {
	l.Helper()
	out, err := l.try(args...)
	if err != nil {
		l.Fatalf("lab %s: %v", strings.Join(args, " "), err)
	}
	return out
}

// facts holds the results of the last check.
type facts struct {
	Users, Overlaps, Stale, Lost, Forgotten, Begun int

	Silence struct {
		Users   int
		Longest time.Duration
	}
	Total   struct{ Answered, Recorded, Visited int }
	Quiet   struct{ Evicted, Kept int }
	Evicted bool
}

// check runs "lab check", fails the test if any guarantee was violated, and returns the
// results.
func (l *lab) check() facts {
	l.Helper()
	require.NoError(l, os.RemoveAll(l.reportFile()))
	_, err := l.try("check")
	allOK := true
	for _, finding := range l.report().Findings {
		allOK = allOK && finding.OK
		if finding.Late {
			soak.Latef(l, "%s", finding.Text)
		} else if !finding.OK {
			l.Fatal(finding.Text)
		}
	}
	require.Equal(l, allOK, err == nil, "the exit status must match the findings")
	return l.facts()
}

// A report is the file that "lab check" writes.
type report struct {
	Facts    facts
	Findings []struct {
		OK, Late bool
		Text     string
	}
}

func (l *lab) reportFile() string {
	return filepath.Join(l.root, ".workshop/lab", project, "check.json")
}

func (l *lab) report() (r report) {
	l.Helper()
	text, err := os.ReadFile(l.reportFile())
	require.NoError(l, err)
	require.NoError(l, json.Unmarshal(text, &r))
	return r
}

func (l *lab) facts() facts {
	l.Helper()
	f := l.report().Facts
	if f.Total.Answered == 0 || f.Total.Recorded == 0 {
		l.Errorf("got %d replies and %d writes, want at least one of each", f.Total.Answered, f.Total.Recorded)
	}
	return f
}

// get sends a GET request to the dashboard.
func (l *lab) get(path, host string) (int, string) {
	l.Helper()
	request, err := http.NewRequestWithContext(l.Context(), http.MethodGet, fmt.Sprintf("http://127.0.0.1:%d%s", l.port, path), nil)
	if err != nil {
		l.Fatal(err)
	}
	request.Host = host
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, err.Error() // the dashboard may not be up yet
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		l.Fatal(err)
	}
	return response.StatusCode, string(text)
}

// TestSmoke kills one member under a light load. It asserts only what must hold however slow
// the machine is: the failover completes, and no safety guarantee is violated.
func TestSmoke(t *testing.T) {
	t.Setenv("LAB_USERS", "200")
	l := open(t)
	l.does("up")
	l.does("kill", "owner")
	l.engine.MaxWait = time.Minute
	require.NoError(t, l.engine.Retry(func() error {
		if out := l.does("status"); !strings.Contains(out, " 0 users  not in the view") {
			return fmt.Errorf("the killed member's users have not moved:\n%s", out)
		}
		return nil
	}))
	out, err := l.run(t.Context(), "", "check")
	t.Logf("lab check: %v\n%s", err, out)
	f := l.facts()
	assert.True(t, f.Evicted, "the killed member was removed")
	assert.Positive(t, f.Total.Visited, "visits stored in PostgreSQL")
	assert.Zero(t, f.Overlaps+f.Stale+f.Lost+f.Forgotten, "violations in %+v", f)
	assert.NotContains(t, out, "still unavailable")
}

// The library's lookup keeps its guarantees under every fault.
func TestLab_LibraryKeepsGuarantees(t *testing.T) {
	l := open(t)
	l.does("up")
	t.Run("join", func(t *testing.T) {
		l.TB = t
		out := l.does("status")
		if strings.Count(out, "in the view") != 3 || !strings.Contains(out, "0 of 1000 users are unavailable") {
			t.Errorf("status output:\n%s\nwant three members and a thousand users", out)
		}
		if status, page := l.get("/", ""); status != http.StatusOK || !strings.Contains(page, "member-3") {
			t.Errorf("dashboard returned %d:\n%.2000s\nwant it to show member-3", status, page)
		}
		if status, text := l.get("/", "lab.example:80"); status != http.StatusForbidden {
			t.Errorf("dashboard returned %d for a foreign Host header: %.200s", status, text)
		}
	})
	t.Run("failover", func(t *testing.T) {
		l.TB = t
		l.does("play", "kill")
		f := l.check()
		if f.Silence.Users == 0 || f.Begun < f.Users/4 || !f.Evicted {
			t.Errorf("facts = %+v, want the killed member's users to fail over and back", f)
		}
	})
	t.Run("pause", func(t *testing.T) {
		l.TB = t
		l.does("pause", "owner")
		wait(t, 5*time.Second)
		for _, name := range []string{"member-1", "member-2", "member-3"} {
			if out, err := l.run(t.Context(), "", "resume", name); err == nil {
				t.Log(out)
			}
		}
		wait(t, 3*time.Second)
		if f := l.check(); !f.Evicted || f.Silence.Users == 0 {
			t.Errorf("facts = %+v, want the paused member to be removed", f)
		}
	})
	t.Run("partition from Consul", func(t *testing.T) {
		l.TB = t
		l.does("partition", "member-2", "consul")
		wait(t, 4*time.Second)
		if out := l.does("status"); !strings.Contains(out, "partitioned: member-2 from consul") {
			t.Errorf("status does not show the partition:\n%s", out)
		}
		l.does("heal")
		if f := l.check(); f.Evicted {
			soak.Latef(t, "facts = %+v, want no member removed, because the others can still reach the store", f)
		}
	})
	t.Run("partition from a member", func(t *testing.T) {
		l.TB = t
		l.does("partition", "member-1", "member-3")
		wait(t, 4*time.Second)
		l.does("heal", "member-3", "member-1")
		l.check()
	})
	t.Run("Consul restarts", func(t *testing.T) {
		l.TB = t
		consul := l.engine.container(t, "consul")
		require.NoError(t, l.engine.Client.KillContainer(docker.KillContainerOptions{ID: consul, Context: t.Context()}))
		wait(t, 3*time.Second)
		require.NoError(t, l.engine.Client.StartContainerWithContext(consul, nil, t.Context()))
		wait(t, 3*time.Second)
		l.does("kill", "member-3") // checks that the view can change again
		wait(t, 5*time.Second)
		l.does("restart", "member-3")
		if f := l.check(); !f.Evicted {
			t.Errorf("facts = %+v, want the killed member to be removed", f)
		}
	})
	t.Run("PostgreSQL restarts", func(t *testing.T) {
		l.TB = t
		l.does("play", "database")
		f := l.check()
		assert.Positive(t, f.Silence.Users, "users affected")
		assert.Positive(t, f.Total.Visited, "acknowledged visits")
		assert.Zero(t, f.Forgotten)
		assert.False(t, f.Evicted, "a member was removed")
	})
	t.Run("rolling restart", func(t *testing.T) {
		l.TB = t
		l.does("restart")
		wait(t, 2*time.Second)
		if f := l.check(); f.Begun < f.Users {
			t.Errorf("got %d activations, want every user to be reactivated", f.Begun)
		}
	})
	t.Run("eviction", func(t *testing.T) {
		l.TB = t
		l.evicts()
	})
}

// With the chapter's code, the library evicts nothing, so every eviction is the work of the Eviction exercise.
func TestLab_SolutionsEvict(t *testing.T) {
	l := open(t)
	l.does("up", "-code", "solutions", "-users", "200", "-forget")
	l.evicts()
}

// evicts waits until "lab check" has counted an eviction, and fails the test if a quiet user was kept instead.
func (l *lab) evicts() {
	l.Helper()
	l.engine.MaxWait = 2 * time.Minute
	require.NoError(l, l.engine.Retry(func() error {
		out, _ := l.try("check") // a slow machine can fail other findings
		if quiet := l.report().Facts.Quiet; quiet.Evicted+quiet.Kept == 0 {
			return fmt.Errorf("no quiet user has come back:\n%s", out)
		}
		return nil
	}))
	assert.Zero(l, l.report().Facts.Quiet.Kept, "quiet users that were not evicted")
}

// wait lets the containers run for d.
func wait(t *testing.T, d time.Duration) {
	t.Helper()
	select {
	case <-time.After(d):
	case <-t.Context().Done():
		t.Fatal(t.Context().Err())
	}
}

// The checker must detect real violations. With a best-effort lookup, some users are
// activated twice when the client and one member are on one side of a partition and
// another client sends requests on the other.
func TestLab_CheckDetectsViolations(t *testing.T) {
	l := open(t)
	l.does("up", "-lookup", "disthash", "-forget") // with persistence, the store would stop the duplicates
	for _, other := range []string{"consul", "member-1", "member-3"} {
		l.does("partition", "member-2", other)
	}
	store, client := l.engine.network(t, "store"), l.engine.container(t, "client")
	require.NoError(t, l.engine.Client.DisconnectNetwork(store.Network.ID, docker.NetworkConnectionOptions{Container: client}))
	another, err := l.engine.RunWithOptions(&dockertest.RunOptions{
		Repository: "protocluster-lab/member", Tag: "library", User: "65532:65532", NetworkID: store.Network.ID,
		Labels: map[string]string{projectLabel: project},
		Cmd: []string{"-cluster", "lab", "-name", "another", "-provider", "consul", "-consul", "consul:8500",
			"-lookup", "disthash", "-load", "1000"},
	}, confined)
	require.NoError(t, err)
	for _, link := range []string{"link-1-client", "link-3-client"} {
		require.NoError(t, another.ConnectToNetwork(l.engine.network(t, link)))
	}
	wait(t, 8*time.Second)
	require.NoError(t, another.Close())
	require.NoError(t, l.engine.Client.ConnectNetwork(store.Network.ID, docker.NetworkConnectionOptions{Container: client}))
	l.does("heal")
	out, err := l.run(t.Context(), "", "check")
	t.Logf("%v:\n%s", err, out)
	f := l.facts()
	if err == nil || f.Overlaps == 0 || f.Stale == 0 || !strings.Contains(out, "FAIL") || !strings.Contains(out, "VIOLATED") {
		t.Errorf("check = %v with %+v, want it to find duplicate activations", err, f)
	}
}

// Running Compose directly serves the same dashboard, without the fault buttons. That
// must also work when the Docker client configures a proxy for every container, so
// members must bypass the proxy to reach Consul and each other.
func TestCompose_ServesDashboard(t *testing.T) {
	l := open(t)
	const proxy = "http://127.0.0.1:9" // nothing listens on this port
	config := t.TempDir()
	// Keep the same Compose, which may be a plugin in the current configuration directory.
	plugins := filepath.Join(cmp.Or(os.Getenv("DOCKER_CONFIG"), os.ExpandEnv("$HOME/.docker")), "cli-plugins")
	require.NoError(t, os.WriteFile(filepath.Join(config, "config.json"), fmt.Appendf(nil,
		`{"proxies": {"default": {"httpProxy": %[1]q, "httpsProxy": %[1]q}}, "cliPluginsExtraDirs": [%[2]q]}`, proxy, plugins), 0o600))
	t.Setenv("DOCKER_CONFIG", config)
	l.compose(t, "up", "--detach", "--no-build")
	l.engine.MaxWait = 30 * time.Second
	require.NoError(t, l.engine.Retry(func() error {
		if status, page := l.get("/", ""); status != http.StatusOK || strings.Count(page, "member-") < 3 {
			return fmt.Errorf("dashboard returned %d:\n%.2000s\nwant it to show three members", status, page)
		}
		return nil
	}))
	if status, text := l.get("/lab/actions", ""); status != http.StatusNotFound {
		t.Errorf("lab/actions returned %d, %s without the lab, want 404", status, text)
	}
	member, err := l.engine.Client.InspectContainerWithContext(l.engine.container(t, "member-1"), t.Context())
	require.NoError(t, err)
	assert.Contains(t, member.Config.Env, "HTTP_PROXY="+proxy)
	for _, service := range []string{"consul", "postgres", "client", "member-1", "member-2", "member-3"} {
		l.engine.isConfined(t, l.engine.container(t, service))
	}
}

// After every container is killed, the members prove that their old processes have exited,
// instead of waiting for their leases to expire.
func TestCompose_RecoversFromKill(t *testing.T) {
	t.Setenv("LAB_USERS", "200")
	l := open(t)
	l.compose(t, "up", "--detach", "--no-build")
	l.compose(t, "kill")
	l.compose(t, "up", "--detach", "--no-build")
	var logs []byte
	for _, name := range []string{"member-1", "member-2", "member-3"} {
		out, err := exec.CommandContext(t.Context(), "docker", "logs", l.engine.container(t, name)).CombinedOutput()
		require.NoError(t, err)
		logs = append(logs, out...)
	}
	assert.Regexp(t, `the processes of all 3 members of epoch \d+ have exited`, string(logs))
}

// compose runs Docker Compose on the test's project.
func (l *lab) compose(t *testing.T, args ...string) {
	t.Helper()
	command := exec.CommandContext(t.Context(), "docker-compose")
	if exec.CommandContext(t.Context(), "docker", "compose", "version").Run() == nil {
		command = exec.CommandContext(t.Context(), "docker", "compose")
	}
	command.Args = append(append(command.Args, "--project-name", project), args...)
	command.Dir = l.root
	command.Env = append(command.Environ(), fmt.Sprint("LAB_PORT=", l.port),
		"CONSUL_IMAGE="+l.engine.image(t, "CONSUL_IMAGE"), "POSTGRES_IMAGE="+l.engine.image(t, "POSTGRES_IMAGE"))
	began := time.Now()
	out, err := command.CombinedOutput()
	require.NoError(t, err, "%s", out)
	t.Logf("compose %s: %.1f s", args[0], time.Since(began).Seconds())
}
