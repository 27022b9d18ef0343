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

// config is what flags and environment say about a member.
type config struct {
	cluster  string
	name     string
	address  string
	announce string
	provider providerConfig
	lookup   string
	kinds    string
	ledger   string
	store    string
	kept     state.Store // that one, once it is open
	logLevel slog.Level
	drain    time.Duration
	parent   bool

	load    int    // how many users a client asks; 0: it is a member
	observe string // where that client serves what it has seen
	probe   string // whom to ask, instead of all else
	version bool   // tell that, instead of all else

	flagSet *flag.FlagSet // the flags that set this config

	limits    limitsConfig
	tls       tlsConfig
	monitor   monitorConfig
	dashboard dashboardConfig
	gateway   gatewayConfig
}

// What -lookup may be.
const (
	byHash    = "disthash"
	bySeal    = "partition"
	byLearner = "chapter4" // what somebody wrote in the workshop
	lookups   = byHash + ", " + bySeal + " or " + byLearner
)

const usage = `member runs one node of a cluster until it is told to stop.

SIGTERM or SIGINT drains it: it leaves the cluster, finishes what is queued and
ends with status 0. Each flag can also be set by the environment variable
MEMBER_ and its name, such as MEMBER_LOG_LEVEL; the flag wins.

With -load it is a client instead, which asks users again and again. With -probe
it is neither: it asks one that runs, for which it takes -tls-cert and its like too.
"member admin" asks a running cluster who is in it, where a user is, what went wrong,
and drains members; "member admin -help" says how. "member state" shows what is stored.

`

// parseConfig reads flags, which default to the environment. Help and faults go
// to out.
func parseConfig(args []string, env func(string) string, out io.Writer) (*config, error) {
	c := &config{drain: 10 * time.Second}
	flags := c.flags(out)
	c.flagSet = flags
	faults := []error{environ(flags, env)}
	if err := flags.Parse(args); err != nil {
		return nil, errors.Join(append(faults, err)...)
	}
	if flags.NArg() > 0 {
		faults = append(faults, fmt.Errorf("member: unexpected argument %q; every setting is a flag, see -help", flags.Arg(0)))
	}
	return c, errors.Join(faults...)
}

// environ sets flags to what the environment says.
func environ(flags *flag.FlagSet, env func(string) string) error {
	var faults []error
	flags.VisitAll(func(f *flag.Flag) {
		name := variableName(f.Name)
		if v := env(name); v != "" {
			if err := flags.Set(f.Name, v); err != nil {
				faults = append(faults, fmt.Errorf("member: environment variable %s=%q: %w", name, v, err))
			}
		}
	})
	return errors.Join(faults...)
}

// flags are what sets c.
func (c *config) flags(out io.Writer) *flag.FlagSet {
	flags := flag.NewFlagSet("member", flag.ContinueOnError)
	flags.SetOutput(out)
	flags.Usage = func() {
		fmt.Fprint(out, usage)
		flags.PrintDefaults()
	}
	flags.StringVar(&c.cluster, "cluster", "workshop", "`name` of the cluster; only members with the same name meet")
	flags.StringVar(&c.name, "name", "", "`name` of this member for people; default: its address")
	flags.StringVar(&c.address, "address", "127.0.0.1:0", "`host:port` to serve other members on; port 0 picks a free one")
	flags.StringVar(&c.announce, "advertise", "", "`host:port` at which the others reach it, if that is not -address")
	c.provider.flags(flags)
	flags.StringVar(&c.lookup, "lookup", byHash, "what places identities on members: "+lookups+
		"; partition never has two of one, for which it needs -provider "+stores)
	flags.StringVar(&c.kinds, "kinds", "user", "comma-separated `kinds` to host, of: "+names(knownKinds("", nil, nil)))
	flags.StringVar(&c.ledger, "ledger", "", "`URL` of the ledger in which users record numbers,"+
		" of a client with -observe; none by default")
	flags.StringVar(&c.store, "store", "", "`file` of SQLite, for members of one machine, or postgres:// URL, in which users keep their"+
		" visits; by default they forget them when they end")
	flags.TextVar(&c.logLevel, "log-level", slog.LevelInfo, "least `level` to log: debug, info, warn or error")
	flags.DurationVar(&c.drain, "drain", c.drain, "longest `time` to finish what is queued when told to stop")
	flags.BoolVar(&c.parent, "parent", false, "run the member as a child of this process, which tells the others as soon as it has ended;"+
		" they then go on at once, instead of after a second")
	flags.IntVar(&c.load, "load", 0, "be a client, and ask as many `users` each second until told to stop")
	flags.StringVar(&c.observe, "observe", "127.0.0.1:0", "`host:port` at which a client with -load serves the ledger, at /ledger,"+
		" and what it has witnessed, at /report")
	flags.StringVar(&c.probe, "probe", "", "`host:port` of a member: status 0 if it is ready;"+
		" or an http URL: print what it answers; and end")
	flags.BoolVar(&c.version, "version", false, "print what this program was built from, and end")
	c.limits.flags(flags)
	c.tls.flags(flags)
	c.monitor.flags(flags)
	c.dashboard.flags(flags)
	c.gateway.flags(flags)
	return flags
}

// clusterConfig translates c for the library, or lists every fault in it.
func (c *config) clusterConfig(ctx context.Context) (*cluster.Config, error) {
	var faults []error
	host, port, err := splitAddress(c.address)
	if err != nil {
		faults = append(faults, err)
	}
	provider, err := c.provider.provider(ctx)
	if err != nil {
		faults = append(faults, err)
	}
	lookup, adapt, err := c.identityLookup()
	if err != nil {
		faults = append(faults, err)
	}
	kinds, err := c.hostedKinds()
	if err != nil {
		faults = append(faults, err)
	}
	if c.load < 0 {
		faults = append(faults, fmt.Errorf("member: -load %d is less than nobody; leave it out for a member", c.load))
	}
	secure, err := c.tls.load()
	faults = append(faults, err, c.limits.check(), c.monitor.check(), c.dashboard.check(), c.gateway.check(c.load, c.tls.cert != ""))
	if err := errors.Join(faults...); err != nil {
		return nil, err
	}
	for i, k := range kinds {
		k.IdleTimeout, k.MaxActive = c.limits.idleTimeout, c.limits.maxActive
		kinds[i] = adapt(k)
	}
	if c.load > 0 {
		kinds = nil // a client hosts nothing
	}
	at := remote.Configure(host, port, remote.WithAdvertised(c.announce), remote.WithTLS(secure))
	return cluster.Configure(c.cluster, provider, lookup, at, cluster.WithKinds(kinds...),
		cluster.WithMaxIdentityBytes(c.limits.maxIdentityBytes)), nil
}

func splitAddress(address string) (host string, port int, err error) {
	host, p, err := net.SplitHostPort(address)
	if err == nil {
		port, err = strconv.Atoi(p)
	}
	if err != nil {
		return "", 0, fmt.Errorf("member: -address %q: %w; write it as host:port, such as 127.0.0.1:8080", address, err)
	}
	return host, port, nil
}

// identityLookup returns the lookup, and how it wants the kinds.
func (c *config) identityLookup() (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error) {
	asTheyAre := func(k cluster.Kind) cluster.Kind { return k }
	switch {
	case c.lookup == byHash:
		return disthash.New(), asTheyAre, nil
	case c.lookup == bySeal && c.provider.name == byGossip:
		return nil, nil, fmt.Errorf("member: -lookup %s needs a store that all members agree on, and -provider %s has none;"+
			" use -provider %s, or -lookup %s", bySeal, byGossip, stores, byHash)
	case c.lookup == bySeal:
		return partition.New(), asTheyAre, nil
	case c.lookup == byLearner:
		return chapter4()
	}
	return nil, nil, fmt.Errorf("member: -lookup %q is unknown; use %s", c.lookup, lookups)
}

func (c *config) hostedKinds() ([]cluster.Kind, error) {
	var book *ledger.Client
	if c.ledger != "" {
		u, err := url.Parse(c.ledger)
		if err != nil || u.Scheme != "http" || u.Host == "" {
			return nil, fmt.Errorf("member: -ledger %q is no URL; write it as http://host:port/ledger", c.ledger)
		}
		book = ledger.Dial(c.ledger)
	}
	known := knownKinds(c.name, book, c.kept)
	var kinds []cluster.Kind
	for _, name := range list(c.kinds) {
		kind, ok := known[name]
		if !ok {
			return nil, fmt.Errorf("member: -kinds: %q is unknown; this program knows %s", name, names(known))
		}
		kinds = append(kinds, kind)
	}
	return kinds, nil
}

func names(kinds map[string]cluster.Kind) string {
	return strings.Join(slices.Sorted(maps.Keys(kinds)), ", ")
}

// list splits a comma-separated list; blanks around its items do not count.
func list(s string) []string {
	var items []string
	for item := range strings.SplitSeq(s, ",") {
		if item = strings.TrimSpace(item); item != "" {
			items = append(items, item)
		}
	}
	return items
}
