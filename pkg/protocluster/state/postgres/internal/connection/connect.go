package connection

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
)

// This file turns a connection string into the configuration of a pool. It detects a pooler such as PgBouncer, keeps the password
// out of errors, and reads the credentials again for each new connection, so that they can be rotated.

const syntaxHint = "percent-encode special characters in a URL, or put single quotes around the value in a key=value pair"

// Login returns the configuration for the connection string url, once it has connected with it. The password function may
// be nil. The errors never include the string, because a password cannot be located reliably in a malformed one.
//
// The service's own queries use the result too, so session settings for the store belong in [Connect].
func Login(ctx context.Context, url string, password *PasswordFunc) (*pgxpool.Config, error) {
	config, err := pgxpool.ParseConfig(url)
	if err != nil {
		return nil, fmt.Errorf("postgres: cannot parse the connection string: %s; %s", parseFailure(err), syntaxHint)
	}

	hasNoConnectTimeout := config.ConnConfig.ConnectTimeout == 0
	setTimeouts(config)
	creds := &credentials{url: url, env: environment(), password: password, last: config.ConnConfig.Config.Copy()}
	config.BeforeConnect = creds.apply

	pooled, err := behindPooler(ctx, config)
	for hasNoConnectTimeout && isConnectTimeout(err) && ctx.Err() == nil { // a server that starts on demand needs longer
		pooled, err = behindPooler(ctx, config)
	}

	switch {
	case err != nil && mayLeakPassword(config.ConnConfig):
		return nil, errors.New("postgres: cannot connect, and the connection string looks malformed; " + syntaxHint)
	case err != nil:
		return nil, fmt.Errorf("postgres: open %s: %w", Where(config.ConnConfig), Explain(err))
	case pooled && config.ConnConfig.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement:
		// Each transaction may get a different server session, so named prepared
		// statements cannot be reused.
		config.ConnConfig.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	}
	return config, nil
}

// Connect returns the store's own pool. It doesn't modify login.
func Connect(ctx context.Context, login *pgxpool.Config) (*pgxpool.Pool, error) {
	config := login.Copy()
	attachSessions(config)
	pool, err := pgxpool.NewWithConfig(context.WithoutCancel(ctx), config) // it opens pool_min_conns in the background
	if err != nil {
		return nil, fmt.Errorf("postgres: %w", err)
	}
	return pool, nil
}

// isConnectTimeout reports whether an attempt to connect timed out, and no server rejected it.
func isConnectTimeout(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) && SQLState(err) == ""
}

// behindPooler reports whether config leads to a connection pooler such as PgBouncer.
func behindPooler(ctx context.Context, config *pgxpool.Config) (bool, error) {
	login := config.ConnConfig.Copy()
	if err := config.BeforeConnect(ctx, login); err != nil {
		return false, err
	}
	conn, err := pgx.ConnectConfig(ctx, login)
	if err != nil {
		return false, err
	}
	defer conn.Close(ctx)
	return isPooled(ctx, conn)
}

// isPooled reports whether conn leads to a pooler, which gives its clients an invented process ID.
func isPooled(ctx context.Context, conn *pgx.Conn) (bool, error) {
	var pid uint32
	err := conn.QueryRow(ctx, "SELECT pg_backend_pid()", pgx.QueryExecModeExec).Scan(&pid)
	return pid != conn.PgConn().PID(), err
}

// parseFailure returns the reason for a parse error, without the parts that quote the input.
func parseFailure(err error) string {
	e, ok := errors.AsType[*pgconn.ParseConfigError](err)
	if !ok {
		return "invalid setting"
	}
	blank := *e
	blank.ConnString = ""
	_, reason, _ := strings.Cut(blank.Error(), ": ")
	if i := strings.IndexAny(reason, ":("); i >= 0 {
		reason = reason[:i]
	}
	return strings.TrimSpace(reason)
}

// mayLeakPassword reports whether part of a password may have ended up in another
// setting, where connection errors would reveal it.
func mayLeakPassword(c *pgx.ConnConfig) bool {
	keys := strings.Join(slices.Collect(maps.Keys(c.RuntimeParams)), "")
	return strings.ContainsAny(c.Host+c.Database, "@=") || strings.Contains(c.User, "=") || strings.ContainsAny(keys, " :/@")
}

// Where describes the database without revealing the password.
func Where(c *pgx.ConnConfig) string { return fmt.Sprintf("%s on %s:%d", c.Database, c.Host, c.Port) }

// passwordTimeout bounds a call of a PasswordFunc.
const passwordTimeout = 10 * time.Second

// A PasswordFunc returns the password for a new connection. It is the argument of postgres.WithPassword.
type PasswordFunc = func(ctx context.Context, address, user string) (string, error)

// credentials supplies each new connection with the current password and certificates.
type credentials struct {
	url      string
	env      []string      // when the store was opened
	password *PasswordFunc // may be nil
	warned   logs.Throttle

	mu   sync.Mutex
	last *pgconn.Config // as it was last read without an error
}

// apply sets the credentials in config. It is a pool's BeforeConnect function.
func (c *credentials) apply(ctx context.Context, config *pgx.ConnConfig) error {
	// pgx keeps private state about each TLSConfig, such as its client certificate, so the
	// configuration is replaced whole. Only what the store has chosen or relies on is kept.
	current := c.reread(ctx)
	current.Database, current.RuntimeParams = config.Database, config.RuntimeParams
	current.ConnectTimeout, current.DialFunc = config.ConnectTimeout, config.DialFunc
	config.Config = *current
	if c.password == nil {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, passwordTimeout)
	defer cancel()
	password, err := (*c.password)(ctx, net.JoinHostPort(config.Host, strconv.Itoa(int(config.Port))), config.User)
	if err != nil {
		return fmt.Errorf("get the password: %v", err) //nolint:errorlint // it must not pass for an answer of the server
	}
	config.Password = password
	return nil
}

// reread parses the URL again, which reads the files that it names. If one is missing or half written, its last
// contents stay in use. They all do if the program has changed its environment, such as to open another store.
// The exception is the client's certificate and key, which pgx reads in each handshake.
func (c *credentials) reread(ctx context.Context) *pgconn.Config {
	parsed, err := pgxpool.ParseConfig(c.url)
	if err != nil && c.warned.Allow(time.Minute) {
		slog.WarnContext(ctx, "postgres: cannot read the connection's files again, so new connections may fail; "+
			"check sslrootcert, sslcert and sslkey", "reason", parseFailure(err))
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err == nil && slices.Equal(environment(), c.env) {
		parsed.ConnConfig.Password = cmp.Or(parsed.ConnConfig.Password, c.last.Password)
		c.last = &parsed.ConnConfig.Config
	}
	return c.last.Copy()
}

// environment returns the variables that a login's settings can come from.
func environment() []string {
	variables := slices.DeleteFunc(os.Environ(), func(v string) bool { return !loginVariable.MatchString(v) })
	slices.Sort(variables)
	return variables
}

var loginVariable = regexp.MustCompile(`^PG(HOST|PORT|DATABASE|USER|PASS|SERVICE|SSL|TARGET|CHANNEL|REQUIRE|(MIN|MAX)PROTOCOL)`)
