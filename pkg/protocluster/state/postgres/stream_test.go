package postgres_test

import (
	"context"
	"crypto/sha256"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/indexkey"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func loadInSlices(t *testing.T, server *postgrestest.Server) {
	for _, url := range []string{server.URL(), server.URL() + " default_query_exec_mode=simple_protocol"} {
		s := open(t, url)
		for i, size := range []int{256 << 10, 256<<10 + 2, 320 << 10, 320<<10 + 2} { // the slices divide characters
			c := change(uint64(i), `"`+strings.Repeat("é", size/2-1)+`"`)
			require.NoError(t, s.Save(t.Context(), c))
			for _, token := range []actor.Token{{}, {Epoch: 1}} {
				r, err := s.Load(t.Context(), ada, token)
				require.NoError(t, err)
				assert.True(t, string(c.State.JSON) == string(r.State.JSON), "%d bytes", size)
				assert.Equal(t, []any{c.Version, c.Version, c.Writer, 1}, []any{r.Version, r.Taken, r.Writer, r.State.Type})
			}
		}
	}
}

// A countedConn counts the round trips of a connection.
type countedConn struct {
	net.Conn

	writes *atomic.Int64
}

func (c countedConn) Write(p []byte) (int, error) {
	c.writes.Add(1)
	return c.Conn.Write(p)
}

// A page takes one more round trip for all of its large states, and doesn't wait for a standby.
func largePage(t *testing.T, server *postgrestest.Server) {
	url, writes := server.URL(), new(atomic.Int64)
	config := poolConfig(t, url+" connect_timeout=2 pool_ping_timeout=1s pool_max_conns=1")
	config.ShouldPing = func(context.Context, pgxpool.ShouldPingParams) bool { return false }
	config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return countedConn{conn, writes}, err
	}
	s := openPool(t, config)
	_, err := s.OpenIndex(t.Context(), tag)
	require.NoError(t, err)
	require.NoError(t, s.Reindex(t.Context(), tag, nil, driver.IndexProgress{Built: true}))

	var want []string
	for i, size := range []int{10, 270_000, 320 << 10, 0, 270_000, 10} {
		c := change(0, `"`+strings.Repeat(strconv.Itoa(i), max(size-2, 0))+`"`)
		if size == 0 {
			c.State = driver.Value{}
		}
		c.ID.Identity = strconv.Itoa(i)
		c.Indexes = []driver.IndexKeys{{Name: tag.Name, Keys: []string{"k" + c.ID.Identity}}}
		require.NoError(t, s.Save(t.Context(), c))
		want = append(want, fmt.Sprintf("k%d %d 1 %x", i, i, sha256.Sum256(c.State.JSON)))
	}
	read := func(q driver.IndexQuery) (got []string) {
		q.IndexID = tag
		entries, err := s.Entries(t.Context(), q)
		require.NoError(t, err)
		for _, e := range entries {
			got = append(got, fmt.Sprintf("%s %s %d %x", e.Key, e.Identity, e.Record.Version, sha256.Sum256(e.Record.State.JSON)))
		}
		return got
	}

	server.Set("synchronous_standby_names", "missing")
	defer server.Set("synchronous_standby_names", "")
	all := driver.IndexQuery{End: "z", Limit: 9}
	assert.Equal(t, want, read(all))
	assert.Equal(t, want[1:2], read(driver.IndexQuery{Key: "k1", End: "k1\x00", Limit: indexkey.LookupLimit}))

	writes.Store(0) // the statements are prepared by now
	read(all)
	assert.EqualValues(t, 2, writes.Load(), "round trips")

	slices.Reverse(want)
	assert.Equal(t, want, read(driver.IndexQuery{Key: "z", Descending: true, Limit: 9}))
}

// A slowLink delivers a megabyte a second, until its budget of bytes is spent.
type slowLink struct {
	net.Conn

	budget *atomic.Int64
}

func (c slowLink) Read(p []byte) (int, error) {
	for {
		n, err := c.Conn.Read(p)
		<-time.After(time.Duration(n) * time.Microsecond)
		if err != nil || c.budget.Add(-int64(n)) > 0 {
			return n, err
		}
	}
}

func openSlow(t *testing.T, url string, bytes int64) *postgres.Store {
	config, budget := poolConfig(t, url+" connect_timeout=2"), new(atomic.Int64)
	budget.Store(bytes)
	config.ConnConfig.DialFunc = func(ctx context.Context, network, address string) (net.Conn, error) {
		conn, err := new(net.Dialer).DialContext(ctx, network, address)
		return slowLink{conn, budget}, err
	}
	return openPool(t, config)
}

func TestLoad_OnASlowLink(t *testing.T) {
	if !soak.Long() {
		t.Skip("it outlasts every timeout")
	}
	const size = 6_000_000
	url := postgrestest.Start(t, "fsync = off").URL()
	require.NoError(t, open(t, url).Save(t.Context(), change(0, `"`+strings.Repeat("x", size)+`"`)))

	t.Run("serves a page of an index", func(t *testing.T) {
		fast := open(t, url)
		_, err := fast.OpenIndex(t.Context(), tag)
		require.NoError(t, err)
		buildTag(t, fast)

		entries, err := openSlow(t, url, 1<<60).Entries(t.Context(), driver.IndexQuery{IndexID: tag, End: "z", Limit: 9})
		require.NoError(t, err)
		require.Len(t, entries, 1)
		assert.Equal(t, size+2, len(entries[0].Record.State.JSON)) //nolint:testifylint // Len would print the state
	})
	t.Run("goes on while data arrives", func(t *testing.T) {
		grow := actor.PropsFromFunc(func(ctx actor.Context) {
			if more, ok := ctx.Message().(string); ok {
				*state.Of[string](ctx) += more
				ctx.Respond(len(*state.Of[string](ctx)))
			}
		})
		logged := captureLog(t)
		c := testkit.NewCluster(t, 1, testkit.WithClusterLogger(slog.Default()),
			testkit.WithKinds(cluster.NewKind(ada.Kind, grow, state.Keep(openSlow(t, url, 1<<60), state.Type[string]{}))))
		defer c.Close()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()

		got, err := cluster.Request[int](ctx, c.Node(0).Cluster, ada, "x")
		require.NoError(t, err)
		assert.Equal(t, size+1, got)
		c.Close()
		assert.Contains(t, logged.String(), "a state is large")
	})
	t.Run("ends when none does", func(t *testing.T) {
		_, err := openSlow(t, url, 1<<20).Load(t.Context(), ada, actor.Token{})
		require.ErrorContains(t, err, "read a large state, after")
		require.NotErrorIs(t, err, context.Canceled, "that would not count as a failure of the store")
	})
	t.Run("keeps the deadline of a query", func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_, err := openSlow(t, url, 1<<60).Load(ctx, ada, actor.Token{})
		require.ErrorIs(t, err, context.DeadlineExceeded)
	})
}
