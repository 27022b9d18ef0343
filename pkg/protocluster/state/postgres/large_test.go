package postgres_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// mixedStates returns a change for each size, with a state that differs from all others.
func mixedStates(from uint64, sizes ...int) (batch []*driver.Change) {
	for i, size := range sizes {
		c := change(from, strconv.Quote(fmt.Sprint(from, " é€ ", i, strings.Repeat("x", size))))
		c.ID.Identity = strconv.Itoa(i)
		batch = append(batch, c)
	}
	return batch
}

// Each row of a batch gets its own state, in every mode of a pool and every encoding.
func largeAndSmallStates(t *testing.T, server *postgrestest.Server) {
	server.Exec(server.URL(), `CREATE DATABASE latin TEMPLATE template0 ENCODING 'LATIN1' LOCALE 'C'`)
	for _, setting := range []string{
		"", "default_query_exec_mode=cache_describe", "default_query_exec_mode=exec", "default_query_exec_mode=simple_protocol",
		"client_encoding=LATIN1", "dbname=latin search_path=public",
	} {
		s, batch := open(t, server.URL()+" "+setting), mixedStates(0, 20_000, 1, 30_000, 17_000, 1, 1, 20_000)
		withReply(batch[0])
		batch[4].State.JSON = nil

		each, err := s.SaveBatch(t.Context(), batch...)
		require.NoError(t, errors.Join(append(each, err)...), setting)

		for _, c := range batch {
			var stored []byte
			row := s.Pool().QueryRow(t.Context(), `SELECT state FROM grain_state WHERE identity = $1`, c.ID.Identity)
			require.NoError(t, row.Scan(&stored))
			require.Equal(t, c.State.JSON, stored, setting)
		}
	}
}

// stateUpdates is a tracer that records the arguments of each statement that changes states.
type stateUpdates struct {
	roundTrips

	args [][]any
}

func (u *stateUpdates) TraceBatchQuery(_ context.Context, _ *pgx.Conn, query pgx.TraceBatchQueryData) {
	if strings.Contains(query.SQL, "WITH made AS") {
		u.args = append(u.args, query.Args)
	}
}

// Only the large states of a batch are joined, and the batch remains one statement.
func joinedStates(t *testing.T, server *postgrestest.Server) {
	config, err := pgxpool.ParseConfig(server.URL() + " connect_timeout=30 pool_ping_timeout=30s")
	require.NoError(t, err)
	updates := new(stateUpdates)
	config.ConnConfig.Tracer = updates
	s := openPool(t, config)

	batch := mixedStates(0, 1, 20_000, 10_000, 20_000, 1)
	_, err = s.SaveBatch(t.Context(), batch...)
	require.NoError(t, err)

	require.Len(t, updates.args, 1)
	args := updates.args[0]
	inArray := func(i int) *string { return new(string(batch[i].State.JSON)) }
	assert.Contains(t, args, &[]*string{inArray(0), nil, inArray(2), nil, inArray(4)})
	assert.Equal(t, slices.Concat(batch[1].State.JSON, batch[3].State.JSON), args[len(args)-1])
}

// A member that vanishes while it sends large states leaves no row locked, so its successor needn't wait for the session to end.
func halfSentLargeStates(t *testing.T, server *postgrestest.Server) {
	url, sizes := server.URL(), slices.Repeat([]int{50_000}, 8)
	lost, budget := openLossy(t, url)
	other := open(t, url)
	for from := range uint64(2) { // the second batch prepares the statements of the third
		_, err := lost.SaveBatch(t.Context(), mixedStates(from, sizes...)...)
		require.NoError(t, err)
	}

	budget.Store(375_000)
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	_, err := lost.SaveBatch(ctx, mixedStates(2, sizes...)...)
	require.Error(t, err)

	each, err := other.SaveBatch(t.Context(), mixedStates(2, sizes...)...)
	require.NoError(t, errors.Join(append(each, err)...))
}
