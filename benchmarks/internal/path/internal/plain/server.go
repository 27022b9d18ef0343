// Package plain is the baseline for package shop: the same API with the same duties, written with net/http and pgx.
//
// server.go authenticates and authorizes requests, key.go makes changes idempotent, and methods.go holds the SQL.
// Serve starts the HTTP server's goroutines and one that deletes expired keys.
package plain

import (
	"cmp"
	"context"
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
)

//go:embed schema.sql
var schema string

// maxRequestBytes equals the gateway's default.
const maxRequestBytes = 256 << 10

// Config describes a server.
type Config struct {
	Place       string // the connection string of an empty database
	Connections int
	Anonymous   bool          // requests need no token
	Retention   time.Duration // of idempotency keys; zero means 24 hours
}

type server struct {
	Config

	pool *pgxpool.Pool
}

// Serve creates the tables and serves the API until ctx is done. It calls ready with its address.
func Serve(ctx context.Context, c Config, ready func(address string)) error {
	c.Retention = cmp.Or(c.Retention, 24*time.Hour)
	pool, err := pgxpool.New(ctx, fmt.Sprintf("%s pool_max_conns=%d", c.Place, c.Connections))
	if err != nil {
		return err
	}
	defer pool.Close()
	if _, err := pool.Exec(ctx, schema); err != nil {
		return err
	}
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	s := &server{c, pool}
	api := &http.Server{Handler: s.routes(), ReadHeaderTimeout: time.Minute}
	var expiring sync.WaitGroup
	defer expiring.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	expiring.Go(func() { s.expireKeys(ctx) })
	context.AfterFunc(ctx, func() { _ = api.Close() })
	ready(l.Addr().String())
	if err := api.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (s *server) routes() http.Handler {
	mux := http.NewServeMux()
	mux.Handle("POST /shop.User/SignUp", handle(s.signUp))
	mux.Handle("POST /shop.Cart/Add", s.authorize(handle(s.add)))
	mux.Handle("POST /shop.Cart/Items", s.authorize(handle(s.items)))
	mux.Handle("POST /shop.Account/Transfer", s.authorize(handle(s.transfer)))
	mux.Handle("POST /shop.Account/Balance", s.authorize(handle(s.balance)))
	mux.Handle("POST /shop.Parcel/Scan", s.authorize(handle(s.scan)))
	mux.Handle("POST /shop.Warehouse/Fill", s.authorize(handle(s.fill)))
	mux.Handle("POST /shop.Warehouse/Restock", s.authorize(handle(s.restock)))
	return mux
}

// authorize passes a request to next if its token belongs to the owner of its identity.
func (s *server) authorize(next http.Handler) http.Handler {
	if s.Anonymous {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		owner, _, _ := strings.Cut(r.Header.Get("Grain-Identity"), ":")
		token := strings.TrimPrefix(r.Header.Get("Authorization"), "Bearer ")
		var user string
		err := s.pool.QueryRow(r.Context(), `SELECT name FROM users WHERE token_hash = $1`, hash([]byte(token))).Scan(&user)
		switch {
		case errors.Is(err, pgx.ErrNoRows):
			http.Error(w, "unknown token", http.StatusUnauthorized)
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		case user != owner:
			http.Error(w, "this belongs to another user", http.StatusForbidden)
		default:
			next.ServeHTTP(w, r)
		}
	})
}

func hash(data []byte) []byte {
	sum := sha256.Sum256(data)
	return sum[:]
}

// errInvalid marks the errors that are the caller's fault.
var errInvalid = errors.New("invalid request")

// A call is a request, apart from its decoded body.
type call struct {
	identity, key, path string
	body                []byte
}

// handle returns a handler that decodes a request for method, and encodes its reply.
func handle[R any](method func(ctx context.Context, c call, request R) (reply any, err error)) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request R
		body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxRequestBytes))
		if err == nil {
			err = json.Unmarshal(body, &request)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		c := call{identity: r.Header.Get("Grain-Identity"), key: r.Header.Get("Idempotency-Key"), path: r.URL.Path, body: body}
		switch reply, err := method(r.Context(), c, request); {
		case errors.Is(err, errInvalid):
			http.Error(w, err.Error(), http.StatusBadRequest)
		case err != nil:
			http.Error(w, err.Error(), http.StatusInternalServerError)
		default:
			w.Header().Set("Content-Type", "application/json")
			_ = json.NewEncoder(w).Encode(reply) // fails only if the client has disconnected
		}
	})
}
