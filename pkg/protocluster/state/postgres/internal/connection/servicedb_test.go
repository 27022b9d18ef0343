package connection_test

import (
	"context"
	"errors"
	"net"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres/internal/connection"
)

// failQuery plays a server that accepts a login, and answers its first statement with the given SQLSTATE, if any. It then hangs up.
func failQuery(conn net.Conn, code string) {
	defer conn.Close()
	server := pgproto3.NewBackend(conn, conn)
	if _, err := server.ReceiveStartupMessage(); err != nil {
		return
	}
	server.Send(&pgproto3.AuthenticationOk{})
	server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
	_ = server.Flush()
	if _, err := server.Receive(); err == nil && code != "" {
		server.Send(&pgproto3.ErrorResponse{Severity: "ERROR", Code: code})
		server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
		_ = server.Flush()
	}
}

func TestServiceDB_OutageIsAFailureOfTheStore(t *testing.T) {
	const unreachable, hangsUp, shutsDown, noTable = "unreachable", "", "57P01", "42P01"
	for mishap, want := range map[string]bool{unreachable: true, hangsUp: true, shutsDown: true, noTable: false} {
		login, err := pgxpool.ParseConfig("host=127.0.0.1 sslmode=disable")
		require.NoError(t, err)
		var serving sync.WaitGroup
		var once sync.Once
		login.ConnConfig.DialFunc = func(context.Context, string, string) (conn net.Conn, err error) {
			if err = errors.New("connection refused"); mishap != unreachable {
				once.Do(func() {
					client, server := net.Pipe()
					serving.Go(func() { failQuery(server, mishap) })
					conn, err = client, nil
				})
			}
			return conn, err
		}
		db := connection.ServiceDB(login)
		_, err = db.ExecContext(t.Context(), "DELETE FROM orders")
		require.Error(t, err)
		assert.Equal(t, want, wire.StoreFailed(err), "%q: %v", mishap, err)
		_ = db.Close()
		serving.Wait()
	}
}
