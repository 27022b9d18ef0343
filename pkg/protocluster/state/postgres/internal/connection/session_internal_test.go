package connection

import (
	"context"
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgproto3"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/testenv"
)

func TestMain(m *testing.M) {
	testenv.ForgetServers()
	m.Run()
}

// dialSilent connects to a server that accepts a login, and then never responds.
func dialSilent(context.Context, string, string) (net.Conn, error) {
	client, server := net.Pipe()
	go func() {
		defer server.Close()
		backend := pgproto3.NewBackend(server, server)
		first, _ := backend.ReceiveStartupMessage() // the client notices a failure
		if _, login := first.(*pgproto3.StartupMessage); login {
			backend.Send(&pgproto3.AuthenticationOk{})
			backend.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
			_ = backend.Flush()
			_, _ = io.Copy(io.Discard, server)
		}
	}()
	return client, nil
}

// A pool doesn't cancel an attempt to connect, so one that hangs would keep its slot.
func TestConnect_GivesUpOnAServerThatFallsSilent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		login, err := pgxpool.ParseConfig("host=127.0.0.1 user=shop sslmode=disable connect_timeout=2")
		require.NoError(t, err)
		login.ConnConfig.DialFunc = dialSilent
		login.BeforeConnect = func(context.Context, *pgx.ConnConfig) error { return nil }
		pool, err := Connect(t.Context(), login)
		require.NoError(t, err)
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		began := time.Now()
		_, err = acquire(ctx, pool)
		require.Error(t, err)
		assert.Equal(t, 2*time.Second, time.Since(began))
		pool.Close()
		<-ctx.Done() // pgx closes the connection in the background
	})
}
