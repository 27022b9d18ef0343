package main

import (
	"io"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

// A terminal runs one member.
type terminal struct {
	*processtest.Process
	keyboard io.Writer
}

// A trial is three members that follow the lesson's "Run it by hand", with a fake Consul of their own.
type trial struct {
	members map[string]terminal // by address
	host    string              // of user/123 before the pause
}

func startTrial(t *testing.T, program string) *trial {
	t.Helper()
	fake := httptest.NewServer(consultest.NewServer())
	t.Cleanup(fake.Close)
	tr := &trial{members: map[string]terminal{}}
	for _, address := range freeAddresses(t, 3) {
		cmd := exec.CommandContext(t.Context(), program, append([]string{"-listen", address}, lessonArguments(t)...)...)
		cmd.Env = append(os.Environ(), "CONSUL_HTTP_ADDR="+fake.URL)
		keyboard, err := cmd.StdinPipe()
		require.NoError(t, err)
		tr.members[address] = terminal{Process: processtest.Start(t, cmd), keyboard: keyboard}
	}
	return tr
}

// pauseHost waits for user/123 to settle, and presses Enter twice in its host's terminal.
func (tr *trial) pauseHost(t *testing.T) {
	t.Helper()
	for _, m := range tr.members {
		tr.host = m.Expect(t.Context(), `(?s)view \d+: \[\S+ \S+ \S+\](?:.*user/123 on (\S+): visit){3}`)[1]
	}
	_, err := io.WriteString(tr.members[tr.host].keyboard, "\n\n")
	require.NoError(t, err)
}

// outOfDate returns what the host printed from when it resumed until it received a view.
func (tr *trial) outOfDate(t *testing.T) string {
	t.Helper()
	printed := tr.members[tr.host].Expect(t.Context(), `(?s)paused for 10s\n(.*?)resumed;(.*?)view \d+:`)
	assert.NotContains(t, printed[1], "stops here", "during the pause")
	for address, m := range tr.members {
		if address != tr.host {
			heir := m.Expect(t.Context(), `(?s)view \d+: \[\S+ \S+ \S+\].*view \d+: \[\S+ \S+\].*?user/123 on (\S+): visit`)[1]
			assert.NotEqual(t, tr.host, heir)
		}
	}
	return printed[2]
}

// withoutLease returns a file for go build -overlay that makes the reference solution ignore its lease, as a member of round 4 does.
func withoutLease(t *testing.T) string {
	t.Helper()
	const name, check = "solutions/chapter4/19_whole/views.go", "now.Before(v.leaseEnd) && "
	views, edited := read(t, name), filepath.Join(t.TempDir(), "views.go")
	require.Contains(t, views, check)
	require.NoError(t, os.WriteFile(edited, []byte(strings.Replace(views, check, "", 1)), 0o600))
	return overlay(t, map[string]string{name: edited})
}

func TestLesson_ZombieAnswersUnlessItHasALease(t *testing.T) {
	t.Parallel()
	// The two trials share one test, so that their pauses overlap however few tests may run in parallel.
	zombie := startTrial(t, build(t, "wholenode", "-tags=reference", "-overlay="+withoutLease(t)))
	leased := startTrial(t, build(t, "wholenode", "-tags=reference"))
	zombie.pauseHost(t)
	leased.pauseHost(t)

	assert.Contains(t, zombie.outOfDate(t), "user/123 on "+zombie.host+": visit")
	printed := leased.outOfDate(t)
	assert.Contains(t, printed, "user/123 stops here")
	assert.NotContains(t, printed, ": visit")

	host := leased.members[leased.host]
	host.Expect(t.Context(), `(?s)resumed;.*user/123 starts here.*user/123 on `+regexp.QuoteMeta(leased.host)+`: visit`)
	assert.Equal(t, 1, strings.Count(host.Output(), "paused for"), "Enter during a pause must not start another")
}
