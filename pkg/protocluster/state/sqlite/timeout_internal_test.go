package sqlite

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

func TestWrite_ReportsATimeout(t *testing.T) {
	for name, statementFollows := range map[string]bool{"before a statement": true, "before the commit": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				s, err := Open(t.Context(), filepath.Join(t.TempDir(), "shop.db"))
				require.NoError(t, err)
				defer s.Close()
				_, err = s.inTransaction(t.Context(), func(ctx context.Context, tx transaction) (none driver.Record, err error) {
					if _, err = tx.exec(ctx, "CREATE TABLE late (x)"); err != nil {
						return none, err
					}
					<-time.After(2 * txTimeout)
					if statementFollows {
						_, err = tx.exec(ctx, deleteReminder, "kind", "identity", "name")
					}
					return none, err
				})
				assert.ErrorContains(t, err, "timed out")
				assert.ErrorIs(t, err, actor.ErrNotDelivered)
				var applied bool
				require.NoError(t, s.reader.db.QueryRowContext(t.Context(), "SELECT count(*) > 0 FROM sqlite_schema WHERE name = 'late'").Scan(&applied))
				assert.False(t, applied)
			})
		})
	}
}

// Package sql has no sentinel for a statement that the rollback has closed.
func TestTxError_ExplainsAClosedStatement(t *testing.T) {
	closed := errors.New("sql: statement is closed")
	ctx, cancel := context.WithCancelCause(t.Context())
	assert.Equal(t, closed, txError(ctx, closed))
	cancel(context.DeadlineExceeded)
	assert.ErrorIs(t, txError(ctx, closed), context.DeadlineExceeded)
	assert.NoError(t, txError(ctx, nil))
}
