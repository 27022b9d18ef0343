//go:build chapter4

package main

import (
	"context"
	"strings"
	"testing"
	"time"

	assembled "github.com/protocluster/workshop/chapters/chapter4/11_lab"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// While the exercises are stubs, the error lists the unfinished ones. With the solutions
// in place, as in "go tool workshop verify", the member runs.
func TestRun_Chapter4UsesLearnerCode(t *testing.T) {
	args := []string{"-lookup", "chapter4", "-bind", "127.0.0.1:0", "-cluster", t.Name()}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	log := &upWatcher{cancel: cancel}
	err := run(ctx, args, log)
	if unwritten := assembled.Ready(); unwritten != nil {
		if err == nil || !strings.Contains(err.Error(), "are not implemented yet") {
			t.Errorf("error = %v, want one that lists the exercises", err)
		}
		return
	}
	if err != nil || len(log.lines) == 0 || log.lines[len(log.lines)-1]["msg"] != "left" {
		t.Errorf("run = %v with log %v; want the member to join and leave", err, log.lines)
	}
}

func TestRun_Chapter4EvictsQuietUsers(t *testing.T) {
	if assembled.Ready() != nil {
		t.Skip("requires the solutions to chapter 4")
	}
	expectEvictions(t, "-lookup", "chapter4")
}

// If the library evicted too, it would hide a Passivator that doesn't.
func TestLearnersLookup_TakesOverIdleTimeout(t *testing.T) {
	_, adapt, err := learnersLookup(time.Second)
	if err != nil {
		t.Fatal(err)
	}
	if k := adapt(cluster.Kind{IdleTimeout: time.Second, MaxActive: 5}); k.IdleTimeout != 0 || k.MaxActive != 5 {
		t.Errorf("the library has the idle timeout %v and the limit %d, want none and 5", k.IdleTimeout, k.MaxActive)
	}
}
