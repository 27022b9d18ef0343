package path

import (
	"context"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/benchmarks/internal/database"
)

// serve runs a side in this process until the test ends, and returns a caller that is signed up as u0.
func serve(t *testing.T, s side) *caller {
	t.Helper()
	if !database.Available() {
		t.Skip("PostgreSQL is not installed")
	}
	db, err := database.Start(t.Context(), database.Config{})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, db.Close()) })
	ctx, cancel := context.WithCancel(t.Context())
	address, ended := make(chan string, 1), make(chan error, 1)
	go func() {
		defer close(address)
		ended <- s.serve(ctx, settings{Place: db.Place, Connections: 2, Kind: transfer().kind}, func(a string) { address <- a })
	}()
	t.Cleanup(func() {
		cancel()
		require.NoError(t, <-ended)
	})
	c := newCaller(population{callers: 2, users: 2, grains: 4}, 0)
	c.conn, err = dial(ctx, <-address)
	require.NoError(t, err)
	t.Cleanup(c.conn.close)
	require.NoError(t, c.signUp())
	return c
}

func TestSides_HaveTheSameDuties(t *testing.T) {
	for _, s := range sides() {
		t.Run(s.name, func(t *testing.T) {
			c := serve(t, s)
			post := func(r request, name string, want int64) {
				t.Helper()
				reply, err := c.conn.post(r)
				require.NoError(t, err)
				require.Equal(t, want, field(reply, name), "reply: %s", reply)
			}
			refuse := func(r request, want string) {
				t.Helper()
				_, err := c.conn.post(r)
				require.ErrorContains(t, err, want)
			}
			add := func(identity, token, key string, body []byte) request {
				return request{method: "shop.Cart/Add", identity: identity, token: token, key: []byte(key), body: body}
			}
			post(add("u0:0", c.token(0), "first", addApple), "count", 1)
			post(add("u0:0", c.token(0), "second", addApple), "count", 2)
			post(add("u0:0", c.token(0), "first", addApple), "count", 1) // the stored reply
			refuse(add("u0:0", c.token(0), "first", []byte(`{"item":"pear","count":1}`)), "status 4")
			refuse(add("u0:0", c.token(0), "third", []byte(`{"item":"apple","count":0}`)), "status 400")
			refuse(add("u0:0", "", "third", addApple), "status 401")
			refuse(add("u0:0", "unknown", "third", addApple), "status 401")
			refuse(add("u1:1", c.token(0), "third", addApple), "status 403")
			require.NoError(t, c.read("shop.Cart/Items", 0, "apple", 2))
			require.ErrorContains(t, c.read("shop.Cart/Items", 0, "apple", 3), "want apple to be 3")

			pay := request{method: "shop.Account/Transfer", identity: "u0:2", token: c.token(0), key: []byte("rent"),
				body: []byte(`{"to":"u0:0","cents":5}`)}
			post(pay, "cents", -5)
			post(pay, "cents", -5)
			require.NoError(t, c.read("shop.Account/Balance", 2, "cents", -5))
		})
	}
}
