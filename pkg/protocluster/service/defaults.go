package service

import (
	"cmp"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
)

// memoryStore is the value of -store with which a service keeps its state in memory.
const memoryStore = ":memory:"

// defaults holds the default values of the flags in which a service differs from the member
// command. A service works on one machine without any flags.
type defaults struct {
	cluster, store, api string
	provider            string // "" if it depends on -store
	withoutDatabase     string // the end of the usage of -store
	maxRequestBytes     uint
}

func defaultsOf(p *program.Program) defaults {
	if p.Host != nil {
		return defaults{cluster: p.ClusterName, maxRequestBytes: 16 << 10, withoutDatabase: "if empty, state is kept in memory"}
	}
	return defaults{
		cluster: p.Name, store: p.Name + ".db", api: "127.0.0.1:8080", provider: providerDatabase, maxRequestBytes: 256 << 10,
		withoutDatabase: memoryStore + " keeps state in memory",
	}
}

// providerFor returns the default provider of a program whose -store has the given value.
func (d defaults) providerFor(store string) string {
	if store != "" {
		return providerDatabase
	}
	return cmp.Or(d.provider, providerAutomanaged)
}

// complete fills in the defaults that depend on other flags.
func (c *config) complete() error {
	c.provider.name = cmp.Or(c.provider.name, defaultsOf(c.program).providerFor(c.store))
	if c.provider.name == providerAutomanaged {
		c.lookup = cmp.Or(c.lookup, lookupDisthash)
	} else {
		c.lookup = cmp.Or(c.lookup, lookupPartition)
	}

	if c.program.Host != nil {
		return nil
	}
	return c.completeService()
}

// completeService fills in the defaults that the member command lacks.
func (c *config) completeService() error {
	if c.store == "" {
		return errors.New("member: -store is empty, as it is if a script's variable is not set; name a database, " +
			"or use -store=" + memoryStore + " to keep the state only until the process exits")
	}
	if c.store == memoryStore {
		c.store = ""
	}

	c.api.nextFree = !c.isSet("api")
	c.provider.dropUnusedFlags(c.isSet)
	if c.provider.name == providerAutomanaged && c.provider.seeds == "" && c.provider.bind == "" {
		c.provider.seeds = localSeeds(c.cluster, c.store)
	}
	if c.store == "" && !c.isChosen("provider") { // the database is this process's memory, which no other member can share
		c.provider.database = test.NewTestProvider(test.NewInMemAgent())
	}

	_, _, err := splitAddress(c.address)
	startsMember := c.probe == "" && !c.version
	if err == nil && startsMember && isPublic(c.address) && !c.isChosen("store") {
		return fmt.Errorf("member: -address %s is reachable from other machines, whose members cannot share the default "+
			"SQLite file; set -store to a PostgreSQL URL, or to a file if all members run on this machine", c.address)
	}
	return nil
}

// isSet reports whether the command line or the environment sets a flag.
func (c *config) isSet(name string) (set bool) {
	c.flagSet.Visit(func(f *flag.Flag) { set = set || f.Name == name })
	return set
}

// isChosen reports whether a flag is set, or has a default from [WithDefaults].
func (c *config) isChosen(name string) bool {
	_, ok := defaultValue(c.program.Defaults, name)
	return ok || c.isSet(name)
}

// describedDefault matches the end of a flag's usage if it describes the default in words.
var describedDefault = regexp.MustCompile(` \(default: .*\)$`)

// setDefaults applies the entries of [WithDefaults]. The flags don't count as set. Its errors omit
// the values, which might be secrets.
func setDefaults(flags *flag.FlagSet, entries []string) error {
	var errs []error
	for i, entry := range entries {
		name, value, hasValue := splitDefault(entry)
		f := flags.Lookup(name)
		switch {
		case name == "":
			errs = append(errs, fmt.Errorf("member: entry %d of service.WithDefaults does not have the form -name=value", i+1))
		case f == nil:
			errs = append(errs, fmt.Errorf("member: service.WithDefaults: unknown flag -%s; see -help", name))
		case !hasValue && !isBoolean(f):
			errs = append(errs, fmt.Errorf("member: service.WithDefaults: -%[1]s has no value; use -%[1]s=VALUE", name))
		default:
			if err := f.Value.Set(value); err != nil {
				errs = append(errs, fmt.Errorf("member: service.WithDefaults: invalid value for -%s: %w", name, err))
			} else if f.DefValue = shownDefault(f, value); value != "" {
				f.Usage = describedDefault.ReplaceAllString(f.Usage, "")
			}
		}
	}
	return errors.Join(errs...)
}

// shownDefault returns the default that -help prints for f, which was set to value. It masks secrets.
func shownDefault(f *flag.Flag, value string) string {
	if value != "" && secretFlag.MatchString(f.Name) && f.Name != "tls-key" && !isBoolean(f) { // -tls-key names a file
		return "xxxxx"
	}
	return forOperator(cmp.Or(f.Value.String(), value))
}

// splitDefault parses an entry of [WithDefaults]. The name is empty if the entry is malformed.
func splitDefault(entry string) (name, value string, hasValue bool) {
	name, value, hasValue = strings.Cut(entry, "=")
	if !strings.HasPrefix(name, "-") || strings.ContainsAny(name, " \t") {
		return "", "", false
	}
	if !hasValue {
		value = "true"
	}
	return strings.TrimPrefix(name[1:], "-"), value, hasValue
}

func isBoolean(f *flag.Flag) bool {
	b, ok := f.Value.(interface{ IsBoolFlag() bool })
	return ok && b.IsBoolFlag()
}

// defaultValue returns the value that the entries of [WithDefaults] give to a flag.
func defaultValue(entries []string, name string) (value string, ok bool) {
	for _, entry := range slices.Backward(entries) {
		if n, value, _ := splitDefault(entry); n == name {
			return value, true
		}
	}
	return "", false
}

// getenv returns a function that looks up a flag's environment variable, and falls back on the
// entries of [WithDefaults]. It is for the subcommands, which share only some of the flags.
func getenv(p *program.Program) func(string) string {
	defaults := map[string]string{}
	for _, entry := range p.Defaults {
		name, value, _ := splitDefault(entry)
		defaults[variableName(name)] = value
	}
	return func(variable string) string { return cmp.Or(p.Getenv(variable), defaults[variable]) }
}

// localSeeds returns the gossip addresses at which the copies of a service on one machine find
// each other. The ports are derived from the cluster's name and its store, so that other
// services, and copies with a different SQLite file, form their own clusters. With three
// seeds, a restarted copy finds the running ones immediately.
func localSeeds(cluster, store string) string {
	if file, err := filepath.Abs(store); err == nil && store != "" && !isPostgres(store) {
		dir, _ := filepath.EvalSymlinks(filepath.Dir(file)) // a missing directory is reported when the store is opened
		store = filepath.Join(dir, filepath.Base(file))
	}
	port := 12000 + 3*(crc32.ChecksumIEEE([]byte(cluster+"\x00"+store))%2600) // below the ephemeral ports
	return fmt.Sprintf("127.0.0.1:%d,127.0.0.1:%d,127.0.0.1:%d", port, port+1, port+2)
}
