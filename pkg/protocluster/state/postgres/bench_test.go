package postgres_test

import (
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testserver/postgrestest"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/measure"
)

// BenchmarkKeep compares changing state through virtual actors with updating one row at a
// time through the plain driver. The x-plain metric is the ratio of their throughputs;
// higher is better.
func BenchmarkKeep(b *testing.B) {
	server := postgrestest.Start(b)
	for _, callers := range []int{1, 16, 256} {
		b.Run(fmt.Sprintf("callers=%d", callers), func(b *testing.B) {
			url := server.URL()
			kept := measure.Changes(b, open(b, url), callers)
			pool, err := pgxpool.New(b.Context(), url+" pool_max_conns=32")
			require.NoError(b, err)
			defer pool.Close()
			plain := measure.Concurrently(b, callers, func(caller, i int) error {
				_, err := pool.Exec(b.Context(), `UPDATE grain_state SET state = $1, version = version + 1, changed = now() WHERE kind = 'account' AND identity = $2`,
					fmt.Sprintf(`{"Cents":%d}`, i), fmt.Sprint(caller))
				return err
			})
			measure.Report(b, kept, plain)
		})
	}
}

// BenchmarkIndex measures what an index costs a save.
func BenchmarkIndex(b *testing.B) {
	server := postgrestest.Start(b)
	for _, callers := range []int{1, 16, 256} {
		b.Run(fmt.Sprintf("callers=%d", callers), func(b *testing.B) {
			measure.Indexes(b, callers, func() state.IndexStore { return open(b, server.URL()+" pool_max_conns=8") })
		})
	}
}
