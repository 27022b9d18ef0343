//go:build unix

package dockerlab_test

import (
	"errors"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

// Every startup failure is reported as one line that tells the learner what to do.
func TestUp_ExplainsFailures(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for timeouts in real time")
	}
	const down = "Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?"
	rows := []struct {
		name  string
		cases string
		files map[string]string
		want  string
	}{
		{"no Docker", "", nil, "docker was not found; install Docker from https://docs.docker.com/get-docker"},
		{"no daemon", "*) echo '" + down + "' >&2; exit 1 ;;", nil, "Docker is installed but not running; start it"},
		{"no permission", "*) echo 'permission denied while trying to connect to the Docker daemon socket' >&2; exit 1 ;;", nil, "add yourself to the docker group"},
		{"no Compose", `"compose version") exit 1 ;; ps*) ;;`, nil, "cannot find Docker Compose; install the docker-compose-v2 plugin"},
		{"no image and no registry", `ps*) ;; "image inspect"*) exit 1 ;; pull*) echo 'dial tcp: lookup registry: no such host' >&2; exit 1 ;;`, nil,
			"image hashicorp/consul:1.19.2 is not available locally and cannot be pulled; run \"make images\""},
		{"compile error", "ps*) ;;", map[string]string{"cmd/member/main.go": "package main\n\nfunc main() {\n\tnowhere()\n}\n"},
			"the member with your code does not compile: cmd/member/main.go:4: undefined: nowhere"},
		{"no networks left", `ps*) ;; *" up "*) echo 'could not find an available, non-overlapping IPv4 address pool among the defaults' >&2; exit 1 ;;`, nil,
			"docker network prune"},
		{"member exits", `ps*) if [ -e $ROOT/up ]; then echo 'c1|member-1|exited|Exited (1) 1 second ago'; fi ;; *" up "*) touch $ROOT/up; exec sleep 60 ;;` +
			` logs*) echo 'assembled: exercises 4.6 are not implemented yet' >&2; echo '{"level":"WARN"}' ;;`, nil,
			"member-1 exited on startup; last log line: assembled: exercises 4.6 are not implemented yet"},
		{"unhealthy Consul", `ps*) if [ -e $ROOT/up ]; then echo 'c0|consul|running|Up 40 seconds (unhealthy)'; fi ;;` +
			` *" up "*) touch $ROOT/up; exit 1 ;; logs*) echo 'No cluster leader' ;;`, nil,
			"consul is unhealthy; last log line: No cluster leader; run \"go tool workshop lab up -code mine"},
		{"unhealthy Consul and Compose fails", // Compose exits while the log is being read
			`ps*) if [ -e $ROOT/up ]; then echo 'c0|consul|running|Up 40 seconds (unhealthy)'; fi ;;` +
				` *" up "*) echo $$ >$ROOT/up; until [ -e $ROOT/read ]; do sleep 0.01; done; exit 1 ;;` +
				` logs*) touch $ROOT/read; while kill -0 $(cat $ROOT/up) 2>$ROOT/gone; do sleep 0.01; done; echo 'No cluster leader' ;;`, nil,
			"consul is unhealthy; last log line: No cluster leader; run \"go tool workshop lab up -code mine"},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			f := machine(t, row.cases)
			for name, text := range row.files {
				fixture.Write(t, f.root, name, text)
			}
			err := f.Up(t.Context(), dockerlab.Options{Code: labproc.Mine, Port: port(t)})
			if err == nil || !strings.Contains(err.Error(), row.want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("Up = %v, want one line containing %q", err, row.want)
			}
		})
	}
}

// The lab falls back to running without PostgreSQL and reports what is missing.
func TestUp_WithoutPostgreSQL(t *testing.T) {
	const up = `ps*) ;; *" up "*) echo "up: $* MEMBER_STORE=${MEMBER_STORE-unset}" >>$ROOT/calls; exit 1 ;; `
	const none = `"image inspect "*postgres*) exit 1 ;; pull*) echo 'dial tcp: lookup registry: no such host' >&2; exit 1 ;; `
	for _, row := range []struct {
		name, cases, image string
		forget             bool
		logged, up         string
	}{
		{"image available", up, "", false, "starting Consul, PostgreSQL, three members", "--no-build client postgres MEMBER_STORE=unset"},
		{"image unavailable", none + up, "", false,
			"image postgres:17.12 is not available locally and cannot be pulled; run \"make images\" to build it without " +
				"an image registry; the lab works without PostgreSQL, but users lose their visit counts when they are " +
				"deactivated", "--no-build client MEMBER_STORE="},
		{"disabled", up, "", true, "starting Consul, three members", "--no-build client MEMBER_STORE="},
		{"custom image unavailable", none + up, "postgres:of-mine", false, "pulling postgres:of-mine", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := machine(t, row.cases)
			t.Setenv("POSTGRES_IMAGE", row.image)
			err := f.Up(t.Context(), dockerlab.Options{Code: labproc.Library, Port: port(t), Forget: row.forget})
			require.Error(t, err, "the fake Compose always fails")
			assert.Contains(t, strings.Join(f.logged, "\n"), row.logged)
			if row.up == "" {
				require.ErrorContains(t, err, "image postgres:of-mine is not available")
				return
			}
			calls := f.calls()
			assert.True(t, strings.HasSuffix(calls[slices.IndexFunc(calls, func(c string) bool { return strings.HasPrefix(c, "up: ") })], row.up), calls)
		})
	}
}

func TestUp_SuggestsFewerUsersWhenOverloaded(t *testing.T) {
	t.Setenv("LAB_USERS", "")
	f := machine(t, `ps*) ;; *" up "*) echo "LAB_USERS=$LAB_USERS" >>$ROOT/calls; exit 1 ;;`)
	fixture.Write(t, f.root, "loadavg", "9999")
	require.Error(t, f.Up(t.Context(), dockerlab.Options{Code: labproc.Library, Port: port(t), Users: 500}), "the fake Compose always fails")
	assert.Contains(t, f.calls(), "LAB_USERS=500")
	assert.Contains(t, strings.Join(f.logged, "\n"), "go tool workshop lab up -users 200")
}

func TestUp_PortInUse(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	f := machine(t, "ps*) ;;")
	err = f.Up(t.Context(), dockerlab.Options{Code: labproc.Library, Port: listener.Addr().(*net.TCPAddr).Port})
	if err == nil || !strings.Contains(err.Error(), "is in use; choose another with \"go tool workshop lab up -port") {
		t.Errorf("Up = %v, want it to name the port and explain how to choose another", err)
	}
	for _, call := range f.calls() {
		if !strings.HasPrefix(call, "version") && !strings.HasPrefix(call, "ps") {
			t.Errorf("docker %s ran even though the port is in use", call)
		}
	}
}

func TestDown_RemovesOnlyLabeledResources(t *testing.T) {
	f := machine(t, `"ps --all --quiet"*) echo c1 c2 ;;`)
	f.runs(port(t), 1)
	if err := f.Down(t.Context()); err != nil {
		t.Fatal(err)
	}
	const label = " --filter label=com.docker.compose.project=test"
	want := []string{
		"ps --all --quiet --no-trunc" + label, "rm --force --volumes c1 c2", "network ls --quiet" + label, "network rm n1 n2",
		"volume ls --quiet" + label, "volume rm --force v1",
	}
	if got := f.calls(); !slices.Equal(got, want) {
		t.Errorf("docker calls =\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	fixture.Write(t, f.root, "ps", "")
	if _, err := f.Status(t.Context()); !errors.Is(err, dockerlab.ErrDown) {
		t.Errorf("Status = %v after Down, want ErrDown", err)
	}
}

// A lab started with docker compose up also works, though it has no buttons.
func TestStatus_StartedWithCompose(t *testing.T) {
	f := machine(t, "port*) echo 127.0.0.1:8099 ;; kill*) ;;")
	f.sees(failover())
	st, err := f.Status(t.Context())
	if err != nil || st.Page != "http://127.0.0.1:8099" || st.Users != 3 || st.Code != labproc.Library || len(st.Rows) != 5 {
		t.Errorf("Status = %+v, %v; want the dashboard URL, three users and five containers", st, err)
	}
	if err := f.Do(t.Context(), dockerlab.Kill, "member-1", ""); err != nil {
		t.Errorf("kill = %v", err)
	}
}

func TestDown_DockerNotRunning(t *testing.T) {
	f := machine(t, "*) echo 'Cannot connect to the Docker daemon at unix:///var/run/docker.sock.' >&2; exit 1 ;;")
	err := f.Down(t.Context())
	if err == nil || !strings.HasPrefix(err.Error(), "Docker is installed but not running") || strings.Contains(err.Error(), "\n") {
		t.Errorf("Down = %v, want a one-line explanation", err)
	}
}

func TestDo_ValidatesAction(t *testing.T) {
	const states = `ps*) printf 'c1|member-1|running|Up 7 seconds (healthy)\nc2|member-2|paused|Up 7 seconds (Paused)\nc3|member-3|exited|Exited (137)\nc5|postgres|running|Up 7 seconds (healthy)\n' ;;`
	rows := []struct {
		verb      dockerlab.Verb
		who, with string
		want      string // substring of the error, or "" for success
		call      string // expected docker call on success
	}{
		{dockerlab.Kill, "member-4", "", `no member "member-4" to kill; the members are member-1, member-2, member-3`, ""},
		{dockerlab.Partition, "member-1", "", "needs the other side: consul, postgres, client or another member", ""},
		{dockerlab.Partition, "member-1", "member-1", "needs the other side", ""},
		{dockerlab.Kill, "member-3", "", "member-3 is exited; run \"go tool workshop lab restart", ""},
		{dockerlab.Resume, "member-1", "", "member-1 is running; only a paused container can be resumed", ""},
		{dockerlab.Restart, "member-2", "", "member-2 is paused; run \"go tool workshop lab resume member-2 -project test\" first", ""},
		{dockerlab.Heal, "member-1", "member-2", "member-1 is not partitioned from member-2", ""},
		{dockerlab.Kill, "member-1", "", "", "kill c1"},
		{dockerlab.Pause, "member-1", "", "", "pause c1"},
		{dockerlab.Resume, "member-2", "", "", "unpause c2"},
		{dockerlab.Partition, "member-1", "consul", "", "network disconnect test_store c1"},
		{dockerlab.Partition, "member-1", "postgres", "", "network disconnect test_state c1"},
		{dockerlab.Partition, "postgres", "member-1", `no member "postgres" to partition`, ""},
		{dockerlab.Kill, "postgres", "", "", "kill c5"},
		{dockerlab.Partition, "member-2", "member-1", "", "network disconnect test_link-1-2 c2"},
		{dockerlab.Partition, "member-1", "client", "", "network disconnect test_link-1-client c1"},
	}
	for _, row := range rows {
		t.Run(strings.Join([]string{string(row.verb), row.who, row.with}, " "), func(t *testing.T) {
			f := machine(t, states)
			f.runs(1, 1)
			err := f.Do(t.Context(), row.verb, row.who, row.with)
			if (err == nil) != (row.want == "") || err != nil && !strings.Contains(err.Error(), row.want) {
				t.Fatalf("Do = %v, want %q", err, row.want)
			}
			if calls := f.calls(); row.call != "" && !slices.Contains(calls, row.call) {
				t.Errorf("docker calls = %q, want them to include %q", calls, row.call)
			}
		})
	}
}

func TestDo_WithoutPostgreSQL(t *testing.T) {
	f := machine(t, "none) ;;")
	f.runs(1, 1)
	require.ErrorContains(t, f.Do(t.Context(), dockerlab.Kill, "postgres", ""), "this lab is running without PostgreSQL")
	require.ErrorContains(t, f.Do(t.Context(), dockerlab.Partition, "member-1", "postgres"), "this lab is running without PostgreSQL")
}

func TestDo_HealRestoresAliases(t *testing.T) {
	f := machine(t, "network*) ;;")
	f.runs(1, 1)
	fixture.Write(t, f.root, "networks-c1", "test_store")
	fixture.Write(t, f.root, "networks-c3", "test_store")
	if err := f.Do(t.Context(), dockerlab.Heal, "member-1", "member-3"); err != nil {
		t.Fatal(err)
	}
	calls := f.calls()
	for _, want := range []string{
		"network connect --alias member-1.lab test_link-1-3 c1", "network connect --alias member-3.lab test_link-1-3 c3",
	} {
		if !slices.Contains(calls, want) {
			t.Errorf("docker calls = %q, want them to include %q", calls, want)
		}
	}
}

// A slow restart reports why the member is waiting.
func TestDo_RestartExplainsWait(t *testing.T) {
	f := machine(t, `ps*) [ -e $ROOT/told ] && cat $ROOT/ps || echo 'c1|member-1|running|Up 1 second (health: starting)' ;;`+
		` logs*) touch $ROOT/told; echo '{"level":"WARN","msg":"taking over in 1m17s"}' ;;`)
	f.Log.Interval = time.Millisecond
	require.NoError(t, f.Do(t.Context(), dockerlab.Restart, "member-1", ""))
	assert.Contains(t, strings.Join(f.logged, "\n"), "waiting for member-1: taking over in 1m17s")
}

// After all members were killed, none becomes healthy until all three have started.
func TestRestartAll_StartsStoppedMembersTogether(t *testing.T) {
	f := machine(t, `start*) touch $ROOT/$2 ;; ps*) cd $ROOT; if [ -e c1 -a -e c2 -a -e c3 ]; then cat ps; else for n in 1 2 3; do`+
		` [ -e c$n ] && echo "c$n|member-$n|running|Up (health: starting)" || echo "c$n|member-$n|exited|Exited (137)"; done; fi ;;`)
	require.NoError(t, f.RestartAll(t.Context()))
	assert.Subset(t, f.calls(), []string{"start c1", "start c2", "start c3"})
}

func TestUp_ReportsBuildProgress(t *testing.T) {
	f := machine(t, `ps*) ;; *" up "*) exit 1 ;;`)
	f.Log.Interval = time.Millisecond
	require.Error(t, f.Up(t.Context(), dockerlab.Options{Code: labproc.Library, Port: port(t)}), "the fake Compose always fails")
	assert.Regexp(t, `\d+ s: \d+ packages compiled`, strings.Join(f.logged, "\n"))
}
