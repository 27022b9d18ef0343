package oneway_test

import (
	"context"
	"fmt"
	"log/slog"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// run runs f in a quiet cluster whose members host kinds.
func run(t *testing.T, members int, kinds []cluster.Kind, f func(t *testing.T, c *testkit.Cluster)) {
	t.Helper()
	testkit.Run(t, members, f, testkit.WithKinds(kinds...), testkit.WithSharedMessages(),
		testkit.WithClusterLogger(slog.New(slog.DiscardHandler)))
}

// spread returns n identities of kind, which the first members host in turn.
func spread(c *testkit.Cluster, kind string, n, members int) (ids []cluster.Identity) {
	for i := 0; len(ids) < n; i++ {
		if id := (cluster.Identity{Kind: kind, Identity: fmt.Sprint(i)}); c.NodeOf(c.Node(0), id) == len(ids)%members {
			ids = append(ids, id)
		}
	}
	return ids
}

func within(t *testing.T, d time.Duration) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), d)
	t.Cleanup(cancel)
	return ctx
}

// advanceUntil lets time pass until done returns true, for at most limit.
func advanceUntil(limit time.Duration, done func() bool) {
	for end := time.Now().Add(limit); !done() && time.Now().Before(end); {
		testkit.Advance(100 * time.Millisecond)
	}
}
