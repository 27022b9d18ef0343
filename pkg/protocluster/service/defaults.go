package service

import (
	"cmp"
	"flag"
	"fmt"
	"hash/crc32"
	"net"
	"path/filepath"

	"github.com/protocluster/workshop/internal/program"
)

// defaults holds the default values of the flags in which a service differs from the member
// command. A service works on one machine without any flags.
type defaults struct {
	cluster, store, api string
	lookup, lookupHelp  string
	maxRequestBytes     uint
}

func defaultsOf(p *program.Program) defaults {
	if p.Member != nil {
		return defaults{cluster: "workshop", lookup: lookupDisthash, maxRequestBytes: 16 << 10}
	}
	return defaults{
		cluster: p.Name, store: p.Name + ".db", api: "127.0.0.1:8080", maxRequestBytes: 256 << 10,
		lookupHelp: " (default: partition if the provider supports it)",
	}
}

// complete fills in the defaults of a service that depend on other flags.
func (c *config) complete() error {
	if c.program.Member != nil {
		return nil
	}
	set := map[string]bool{}
	c.flagSet.Visit(func(f *flag.Flag) { set[f.Name] = true })
	c.api.nextFree = !set["api"]
	if c.provider.name != providerAutomanaged {
		c.lookup = cmp.Or(c.lookup, lookupPartition)
	} else if c.lookup = cmp.Or(c.lookup, lookupDisthash); c.provider.seeds == "" && c.provider.bind == "" {
		c.provider.seeds = localSeeds(c.cluster, c.store)
	}
	if _, _, err := splitAddress(c.address); err == nil && !isLoopback(c.address) && !set["store"] && c.probe == "" && !c.version {
		return fmt.Errorf("member: -address %s is reachable from other machines, whose members cannot share the default "+
			"SQLite file; set -store to a PostgreSQL URL, or to a file if all members run on this machine", c.address)
	}
	return nil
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

// isLoopback reports whether only this machine can connect to a host:port.
func isLoopback(address string) bool {
	host, _, _ := net.SplitHostPort(address)
	return host == "localhost" || net.ParseIP(host).IsLoopback()
}
