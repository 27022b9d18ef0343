package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// config holds the settings from the command line and the environment.
type config struct {
	cluster     string
	name        string
	address     string
	advertise   string
	provider    providerConfig
	lookup      string
	kinds       string
	ledger      string
	store       string
	openedStore state.Store // set by openStore
	logLevel    slog.Level
	drain       time.Duration
	parent      bool

	load    int    // number of users to send requests to; 0 means run as a member
	observe string // address of the load client's HTTP server
	probe   string // if set, probe this target and exit
	version bool   // if set, print the version and exit

	flagSet *flag.FlagSet // the flags that set this config

	limits    limitsConfig
	tls       tlsConfig
	monitor   monitorConfig
	dashboard dashboardConfig
	gateway   gatewayConfig
}

// Values of -lookup.
const (
	lookupDisthash  = "disthash"
	lookupPartition = "partition"
	lookupChapter4  = "chapter4" // the learner's implementation from the workshop
	lookups         = lookupDisthash + ", " + lookupPartition + " or " + lookupChapter4
)

const usage = `Usage:

  member [flags]              run one member of a cluster
  member -load N [flags]      run a client that generates load
  member -probe TARGET        check a running member (accepts the -tls flags)
  member admin COMMAND        inspect a cluster or drain its members
  member state KIND/IDENTITY  print a virtual actor's stored state

On SIGTERM or SIGINT, a member finishes its queued work, leaves the cluster and
exits with status 0.

Every flag can also be set with an environment variable, such as MEMBER_LOG_LEVEL
for -log-level. A flag on the command line takes precedence.

Flags:

`

// parseConfig parses args, with the environment providing defaults. It writes help and
// flag errors to out.
func parseConfig(args []string, env func(string) string, out io.Writer) (*config, error) {
	c := &config{drain: 10 * time.Second}
	flags := c.flags(out)
	c.flagSet = flags
	errs := []error{environ(flags, env)}
	if err := flags.Parse(args); err != nil {
		return nil, errors.Join(append(errs, err)...)
	}
	if flags.NArg() > 0 {
		errs = append(errs, fmt.Errorf("member: unexpected argument %q; all settings are flags (see -help)", flags.Arg(0)))
	}
	return c, errors.Join(errs...)
}

// environ sets each flag whose environment variable is not empty.
func environ(flags *flag.FlagSet, env func(string) string) error {
	var errs []error
	flags.VisitAll(func(f *flag.Flag) {
		name := variableName(f.Name)
		if v := env(name); v != "" {
			if err := flags.Set(f.Name, v); err != nil {
				errs = append(errs, fmt.Errorf("member: environment variable %s=%q: %w", name, v, err))
			}
		}
	})
	return errors.Join(errs...)
}

// flags returns a flag set that fills in c.
func (c *config) flags(out io.Writer) *flag.FlagSet {
	flags := flag.NewFlagSet("member", flag.ContinueOnError)
	flags.SetOutput(out)
	flags.Usage = func() {
		fmt.Fprint(out, usage)
		flags.PrintDefaults()
	}
	flags.StringVar(&c.cluster, "cluster", "workshop", "cluster `name`; only nodes with the same cluster name join each other")
	flags.StringVar(&c.name, "name", "", "display `name` of this member (default: its address)")
	flags.StringVar(&c.address, "address", "127.0.0.1:0", "`host:port` to listen on for other nodes; port 0 picks a free port")
	flags.StringVar(&c.advertise, "advertise", "", "`host:port` at which other nodes reach this member (default: -address)")
	c.provider.flags(flags)
	flags.StringVar(&c.lookup, "lookup", lookupDisthash, "placement `strategy`: "+lookups+
		"; partition guarantees a single activation and requires -provider "+storeProviders)
	flags.StringVar(&c.kinds, "kinds", "user", "comma-separated `kinds` to host; available: "+names(knownKinds("", nil, nil)))
	flags.StringVar(&c.ledger, "ledger", "", "`URL` of the ledger served by a -load client (default: no ledger)")
	flags.StringVar(&c.store, "store", "", "`database` for the users' visit counts: a SQLite file shared by members on "+
		"one machine, or a PostgreSQL URL or connection string (default: counts are kept in memory)")
	flags.TextVar(&c.logLevel, "log-level", slog.LevelInfo, "minimum log `level`: debug, info, warn or error")
	flags.DurationVar(&c.drain, "drain", c.drain, "maximum `duration` of a graceful shutdown")
	flags.BoolVar(&c.parent, "parent", false, "run the member as a child process and report its exit to the other "+
		"members, which then fail over immediately instead of after a second")
	flags.IntVar(&c.load, "load", 0, "run as a load client that sends about one request per second to each of this many `users`")
	flags.StringVar(&c.observe, "observe", "127.0.0.1:0", "`host:port` on which a -load client serves the ledger "+
		"(/ledger) and its report (/report)")
	flags.StringVar(&c.probe, "probe", "", "check a `target` and exit: for a member's host:port, exit with status 0 if "+
		"it is ready; for an HTTP URL, print the response")
	flags.BoolVar(&c.version, "version", false, "print the version and exit")
	c.limits.flags(flags)
	c.tls.flags(flags)
	c.monitor.flags(flags)
	c.dashboard.flags(flags)
	c.gateway.flags(flags)
	return flags
}

// clusterConfig converts c to a cluster configuration. The error lists every invalid
// setting.
func (c *config) clusterConfig(ctx context.Context) (*cluster.Config, error) {
	var errs []error
	host, port, err := splitAddress(c.address)
	if err != nil {
		errs = append(errs, err)
	}
	provider, err := c.provider.provider(ctx)
	if err != nil {
		errs = append(errs, err)
	}
	lookup, adapt, err := c.identityLookup()
	if err != nil {
		errs = append(errs, err)
	}
	kinds, err := c.hostedKinds()
	if err != nil {
		errs = append(errs, err)
	}
	if c.load < 0 {
		errs = append(errs, fmt.Errorf("member: -load %d must not be negative; omit it to run a member", c.load))
	}
	secure, err := c.tls.load()
	errs = append(errs, err, c.limits.check(), c.monitor.check(), c.dashboard.check(), c.gateway.check(c.load, c.tls.cert != ""))
	if err := errors.Join(errs...); err != nil {
		return nil, err
	}
	for i, k := range kinds {
		k.IdleTimeout, k.MaxActive = c.limits.idleTimeout, c.limits.maxActive
		kinds[i] = adapt(k)
	}
	if c.load > 0 {
		kinds = nil // a client hosts nothing
	}
	at := remote.Configure(host, port, remote.WithAdvertised(c.advertise), remote.WithTLS(secure))
	return cluster.Configure(c.cluster, provider, lookup, at, cluster.WithKinds(kinds...),
		cluster.WithMaxIdentityBytes(c.limits.maxIdentityBytes)), nil
}

func splitAddress(address string) (host string, port int, err error) {
	host, p, err := net.SplitHostPort(address)
	if err == nil {
		port, err = strconv.Atoi(p)
	}
	if err != nil {
		return "", 0, fmt.Errorf("member: invalid -address %q: %w; use host:port, such as 127.0.0.1:8080", address, err)
	}
	return host, port, nil
}

// identityLookup returns the selected lookup and a function that adapts kinds to it.
func (c *config) identityLookup() (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error) {
	unchanged := func(k cluster.Kind) cluster.Kind { return k }
	switch {
	case c.lookup == lookupDisthash:
		return disthash.New(), unchanged, nil
	case c.lookup == lookupPartition && c.provider.name == providerAutomanaged:
		return nil, nil, fmt.Errorf("member: -lookup %s requires a view store, which -provider %s does not have; use "+
			"-provider %s, or -lookup %s", lookupPartition, providerAutomanaged, storeProviders, lookupDisthash)
	case c.lookup == lookupPartition:
		return partition.New(), unchanged, nil
	case c.lookup == lookupChapter4:
		return chapter4()
	}
	return nil, nil, fmt.Errorf("member: unknown -lookup %q; use %s", c.lookup, lookups)
}

func (c *config) hostedKinds() ([]cluster.Kind, error) {
	var records *ledger.Client
	if c.ledger != "" {
		u, err := url.Parse(c.ledger)
		if err != nil || u.Scheme != "http" || u.Host == "" {
			return nil, fmt.Errorf("member: invalid -ledger URL %q; use http://host:port/ledger", c.ledger)
		}
		records = ledger.Dial(c.ledger)
	}
	known := knownKinds(c.name, records, c.openedStore)
	var kinds []cluster.Kind
	for _, name := range list(c.kinds) {
		kind, ok := known[name]
		if !ok {
			return nil, fmt.Errorf("member: unknown kind %q in -kinds; available kinds: %s", name, names(known))
		}
		kinds = append(kinds, kind)
	}
	return kinds, nil
}

func names(kinds map[string]cluster.Kind) string {
	return strings.Join(slices.Sorted(maps.Keys(kinds)), ", ")
}

// list splits a comma-separated list, trimming spaces and dropping empty items.
func list(s string) []string {
	var items []string
	for item := range strings.SplitSeq(s, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}
