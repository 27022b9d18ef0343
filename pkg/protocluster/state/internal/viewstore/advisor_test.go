package viewstore_test

import (
	"log/slog"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A transcript collects a cluster's log.
type transcript struct {
	mu   sync.Mutex
	text strings.Builder
}

func (l *transcript) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.text.Write(p)
}

func (l *transcript) count(phrase string) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return strings.Count(l.text.String(), phrase)
}

// joinNamed starts the only member of the named cluster, which hosts one kind.
func joinNamed(t *testing.T, d database, name, kind string) (*testkit.Cluster, *transcript) {
	t.Helper()
	provider, log := providerOf(t, open(t, d)), new(transcript)
	c := testkit.NewCluster(t, 0, testkit.WithKinds(cluster.NewKind(kind, actor.PropsFromFunc(func(actor.Context) {}))),
		testkit.WithLookup(partition.New()), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(log, nil))),
		testkit.WithConfig(func(_ int, c *cluster.Config) *cluster.Config {
			return c.With(func(c *cluster.Config) { c.Name, c.Provider = name, provider })
		}))
	t.Cleanup(c.Close)
	require.NoError(t, c.New().Join(t.Context()))
	return c, log
}

func TestAdvice(t *testing.T) {
	eachDatabase(t, func(t *testing.T, create func() database) {
		t.Run("a copied view", func(t *testing.T) { copiedView(t, create()) })
		if d, ok := create().(postgresSchema); ok {
			t.Run("too many connections", func(t *testing.T) { tooManyConnections(t, d) })
		}
	})
}

func copiedView(t *testing.T, d database) {
	synctest.Test(t, func(t *testing.T) {
		original, log := joinNamed(t, d, "shop", "cart")
		d.exec("INSERT INTO grain_view SELECT 'aside', version, data FROM grain_view")
		original.Leave(0)
		assert.Zero(t, log.count("skip the wait"))
		d.exec("DELETE FROM grain_view WHERE cluster = 'shop'; UPDATE grain_view SET cluster = 'copy'")
		_, log = joinNamed(t, d, "copy", "cart")
		assert.Equal(t, 1, log.count("skip the wait"))
		assert.Equal(t, 1, log.count("DELETE FROM grain_view WHERE cluster = 'copy'"))
	})
}

func tooManyConnections(t *testing.T, d postgresSchema) {
	synctest.Test(t, func(t *testing.T) {
		d.url += " pool_max_conns=23"
		c, log := joinNamed(t, d, "shop", "cart")
		testkit.Advance(5 * time.Second)
		assert.Zero(t, log.count("pool_max_conns"))
		require.NoError(t, c.New().Join(t.Context()))
		testkit.Advance(5 * time.Second)
		assert.Equal(t, 2, log.count("members=2 each=24 limit=47"))
	})
}
