//go:build integration

package consultest_test

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul/consultest"
)

// eventTimeout is the timeout for an election.
const eventTimeout = 30 * time.Second

func TestAgent_TryPutGivesUp(t *testing.T) {
	a := consultest.StartServers(t, t.TempDir(), "127.42.0.4").Leader(eventTimeout)
	if a == nil {
		t.Fatal("there is no leader")
	}
	if !a.TryPut("kv/x", []byte("1"), eventTimeout) {
		t.Error("TryPut to a running server = false, want true")
	}
	a.Pause()
	if a.TryPut("kv/x", []byte("2"), 100*time.Millisecond) {
		t.Error("TryPut to a paused server = true, want false")
	}
	a.Resume()
}

func TestServers_StateSurvivesRestarts(t *testing.T) {
	s := consultest.StartServers(t, t.TempDir(), "127.42.0.1", "127.42.0.2", "127.42.0.3")
	leader := s.Leader(eventTimeout)
	if leader == nil {
		t.Fatal("there is no leader")
	}
	leader.Put("kv/x", []byte("1"))
	leader.Kill()
	next := s.Leader(eventTimeout)
	if next == nil || next == leader {
		t.Fatalf("leader = %v after killing the leader, want a new one", next)
	}
	s.Kill()
	s.Restart()
	if s.Leader(eventTimeout) == nil {
		t.Fatal("no leader after restarting all servers")
	}
	for _, a := range s.Agents {
		if got := string(a.Get("kv/x?raw")); got != "1" {
			t.Errorf("at %s x is %q, want 1", a.Address, got)
		}
	}
}
