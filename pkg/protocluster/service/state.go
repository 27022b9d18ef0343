package service

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/servicedb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/postgres"
	"github.com/protocluster/workshop/pkg/protocluster/state/sqlite"
)

const stateUsage = `%[1]s state prints the stored state of a virtual actor. For example:

  %[1]s state -store shop.db user/123

It only reads the store, and does not need a running cluster.

`

// closingStore is a store that the caller must close.
type closingStore interface {
	state.Store
	io.Closer
	Provider(ctx context.Context) (cluster.ViewStore, error)
	Inspect(key hooks.Key, store any) inspect.Tables
}

// A starting member retries an unreachable database for up to storeTimeout.
const (
	storeTimeout    = 30 * time.Second
	storeRetryDelay = 200 * time.Millisecond // delay between attempts
)

// openStore opens the store named by -store, if any. It waits for an unreachable server,
// which may be starting at the same time as the member.
func (c *config) openStore(ctx context.Context, logger *slog.Logger) (closeStore func(), err error) {
	if c.store == "" || c.clientFlag() != "" && c.provider.name != providerDatabase {
		return func() { servicedb.Close(c.openedStore) }, nil // hostedKinds may create a store in memory
	}
	if isMisnamedFile(c.store) {
		logger.Warn("-store looks like a database address, but a SQLite file of that name exists and is used instead;" +
			" migrate its data and remove the file")
	}
	waitCtx, cancel := context.WithTimeout(ctx, storeTimeout)
	defer cancel()
	store, err := c.connect(waitCtx)
	for warned := false; err != nil && isUnreachable(err) && waitCtx.Err() == nil; store, err = c.connect(waitCtx) {
		if !warned {
			logger.Warn("waiting for the store to become reachable", "error", err, "timeout", storeTimeout.String())
			warned = true
		}
		select {
		case <-time.After(storeRetryDelay):
		case <-waitCtx.Done():
			return nil, fmt.Errorf("member: -store: %w", err)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("member: -store: %w", err)
	}
	if err := store.Check(); err != nil && c.clientFlag() == "" { // a client uses only the view
		return nil, errors.Join(fmt.Errorf("member: -store: %w", err), store.Close())
	}
	c.openedStore = store
	return func() { _ = store.Close() }, nil // acknowledged writes are already durable
}

// connect makes one attempt to open the store, and its provider if -provider selects it.
func (c *config) connect(ctx context.Context) (closingStore, error) {
	store, err := storeAt(ctx, c.store, true, postgres.WithPassword(c.program.DatabasePassword))
	if err != nil || c.provider.name != providerDatabase {
		return store, err
	}
	c.provider.database, err = store.Provider(ctx)
	if err != nil {
		return nil, errors.Join(err, store.Close())
	}
	return store, nil
}

// isUnreachable reports whether err means that the PostgreSQL server is unreachable or still
// starting.
func isUnreachable(err error) bool {
	const shutDown, crashed, starting, fromPooler = "57P01", "57P02", "57P03", "08P01"
	if pgErr, ok := errors.AsType[*pgconn.PgError](err); ok {
		if pgErr.Code == fromPooler {
			return !poolerRejection.MatchString(pgErr.Message)
		}
		return pgErr.Code == shutDown || pgErr.Code == crashed || pgErr.Code == starting
	}
	_, unconnected := errors.AsType[*pgconn.ConnectError](err)
	return unconnected
}

var (
	// poolerRejection matches the errors of PgBouncer that waiting won't fix. All of its errors have the same code.
	poolerRejection = regexp.MustCompile(`authentication failed|login rejected|config error|` +
		`no such|does not exist|not allowed|unsupported|SSL required`)
	// connectionString matches PostgreSQL's keyword/value format, such as "host=db dbname=shop".
	connectionString = regexp.MustCompile(`(^|\s)(host|hostaddr|port|dbname|user|password|passfile|service|sslmode)\s*=`)
	// misspelledURL matches text that is a URL or contains credentials, and so is not a file name.
	misspelledURL = regexp.MustCompile(`://|^[^/]*:[^/]*@|(?i)^\s*postgres(ql)?:|(?i)password\s*=`)
)

// isPostgres reports whether a -store value is a PostgreSQL URL or connection string.
func isPostgres(where string) bool {
	return strings.HasPrefix(where, "postgres://") || strings.HasPrefix(where, "postgresql://") || connectionString.MatchString(where)
}

// isMisnamedFile reports whether where looks like a database address but names an
// existing file. Earlier versions created a SQLite file for any such value. The
// file holds acknowledged data, so it remains in use.
func isMisnamedFile(where string) bool {
	info, err := os.Stat(where)
	return err == nil && info.Mode().IsRegular() && (isPostgres(where) || misspelledURL.MatchString(where))
}

// checkStoreName returns an error if stray text in a -store value would select another database. The name of a file or a directory
// that exists may contain anything.
func checkStoreName(where string) error {
	if isPostgres(where) && !isMisnamedFile(where) { // its password may contain anything, and the server rejects an unknown database
		first, _ := utf8.DecodeRuneInString(strings.TrimSpace(where))
		return strayText(string(first))
	}
	return strayText(missingPart(where))
}

// missingPart returns the end of path, from its first element that does not exist.
func missingPart(path string) string {
	for end := len(path); end > 0; end = strings.LastIndexAny(path[:end], "/"+string(os.PathSeparator)) {
		if _, err := os.Stat(path[:end]); err == nil {
			return path[min(end+1, len(path)):]
		}
	}
	return path
}

// storeAt opens the PostgreSQL database or SQLite file named by a -store value.
// If create is false, the tables must already exist. The options apply only to PostgreSQL.
func storeAt(ctx context.Context, where string, create bool, opts ...postgres.Option) (closingStore, error) {
	if err := checkStoreName(where); err != nil {
		return nil, err
	}
	switch {
	case isMisnamedFile(where):
	case isPostgres(where):
		return openPostgres(ctx, where, create, opts...)
	case misspelledURL.MatchString(where):
		return nil, errors.New("the value is neither a file name nor a PostgreSQL address; a URL must begin with postgres://")
	}
	if create {
		return sqlite.Open(ctx, where)
	}
	return sqlite.Open(ctx, where, sqlite.WithoutMigration())
}

func openPostgres(ctx context.Context, where string, create bool, opts ...postgres.Option) (closingStore, error) {
	// pgx cannot reliably mask the password in a string that it failed to parse.
	if _, err := pgxpool.ParseConfig(where); err != nil {
		if missing, ok := errors.AsType[*fs.PathError](err); ok { // a certificate or key
			return nil, fmt.Errorf("postgres: %w", missing)
		}
		return nil, errors.New("postgres: invalid connection string (not shown, because it may contain a password);" +
			" use postgres://USER@HOST:PORT/DATABASE, and percent-encode special characters in the password")
	}
	if !create {
		opts = append(opts, postgres.WithoutMigration())
	}
	return postgres.Open(ctx, where, opts...)
}

// showState implements the state subcommand.
func showState(ctx context.Context, p *program.Program) error {
	flags := flag.NewFlagSet(p.Name+" state", flag.ContinueOnError)
	flags.SetOutput(p.Stderr)
	flags.Usage = func() {
		fmt.Fprintf(p.Stderr, stateUsage, p.Name)
		flags.PrintDefaults()
	}
	where := flags.String("store", "", "`database` to read: a SQLite file, or a PostgreSQL URL or connection string "+
		"(default: MEMBER_STORE)")
	events := flags.Int("events", 10, "`number` of recent events to show")
	if err := flags.Parse(p.Args[1:]); err != nil {
		return err
	}
	*where = cmp.Or(*where, getenv(p)("MEMBER_STORE"), defaultsOf(p).store) // as a default value, -help would print it
	if flags.NArg() != 1 || *where == "" {
		return fmt.Errorf("member: state requires a store and one identity, as in: %s state -store shop.db user/123", p.Name)
	}
	id, err := cluster.ParseIdentity(flags.Arg(0))
	if err != nil {
		return err
	}
	store, err := storeAt(ctx, *where, false, postgres.WithPassword(p.DatabasePassword))
	if err != nil {
		return fmt.Errorf("member: -store: %w", err)
	}
	defer store.Close()
	return describe(ctx, store, id, *events, p.Stdout)
}

// describe prints the stored state of id and its most recent events.
func describe(ctx context.Context, store state.Store, id cluster.Identity, limit int, out io.Writer) error {
	r, err := store.Load(ctx, id, actor.Token{})
	if kind := kindOfService(id.Kind); err == nil && r.Version == 0 && kind != id.Kind {
		id.Kind = kind
		r, err = store.Load(ctx, id, actor.Token{})
	}
	if err != nil {
		return fmt.Errorf("member: load state of %s: %w", id, err)
	}
	if r.Version == 0 {
		return fmt.Errorf("member: no stored state for %s", id)
	}
	var text bytes.Buffer
	fmt.Fprintf(&text, "%s, version %d, saved %s\n", id, r.Version, r.Changed.Local().Format(time.DateTime))
	if r.State.JSON == nil {
		fmt.Fprintln(&text, "no state")
	} else {
		fmt.Fprintf(&text, "state at version %d, type %d:\n", r.Taken, r.State.Type)
		if json.Indent(&text, r.State.JSON, "", "  ") != nil {
			text.Write(r.State.JSON)
		}
		text.WriteByte('\n')
	}
	last, err := store.Journal(ctx, id, r.Version-min(r.Version, uint64(max(limit, 0))), limit)
	if err != nil {
		return fmt.Errorf("member: load events of %s: %w", id, err)
	}
	for _, e := range last {
		fmt.Fprintf(&text, "event %d, %s: %s\n", e.Version, e.At.Local().Format(time.DateTime), e.JSON)
	}
	_, err = text.WriteTo(out)
	return err
}

// kindOfService returns the kind under which a renamed service stores its state. It returns any other name unchanged.
func kindOfService(name string) string {
	found, _ := protoregistry.GlobalFiles.FindDescriptorByName(protoreflect.FullName(name))
	if service, ok := found.(protoreflect.ServiceDescriptor); ok {
		return grainoptions.Kind(service)
	}
	return name
}
