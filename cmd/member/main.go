// Member runs one node of a cluster. Run "member -help" for its flags.
package main

import (
	"errors"
	"flag"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/cmd/internal/ledger"
	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	_ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/consul"
	_ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/etcd"
	_ "github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/kubernetes"
	"github.com/protocluster/workshop/pkg/protocluster/service"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

func main() { service.Main("member", nil, new(member).install) }

// member adds the user kind, the load client and the learner's lookup to package service.
type member struct {
	flags   *flag.FlagSet
	kinds   string
	ledger  string
	load    int    // number of users to send requests to; 0 means run as a member
	observe string // address of the load client's HTTP server
}

// install is the [service.Option] that turns a service into the member command.
func (m *member) install(p *program.Program) {
	p.Flags, p.Host, p.ClusterName = append(p.Flags, m.define), m.hostedKinds, "workshop"
	p.Lookups = map[string]program.Lookup{"chapter4": func() (cluster.IdentityLookup, func(cluster.Kind) cluster.Kind, error) {
		return learnersLookup(m.idleTimeout())
	}}
	p.Client = &program.Client{Usage: "member -load N [flags]      run a client that generates load", Flag: m.loadFlag, Run: m.runClient}
}

func (m *member) define(flags *flag.FlagSet) {
	m.flags = flags
	flags.StringVar(&m.kinds, "kinds", "user", "comma-separated `kinds` to host; available: "+names(knownKinds("", nil, nil)))
	flags.StringVar(&m.ledger, "ledger", "", "`URL` of the ledger served by a -load client (default: no ledger)")
	flags.IntVar(&m.load, "load", 0, "run as a load client that sends about one request per second to each of this many `users`")
	flags.StringVar(&m.observe, "observe", "127.0.0.1:0", "`host:port` on which a -load client serves the ledger "+
		"(/ledger) and its report (/report)")
}

// setting returns the value of one of package service's flags.
func (m *member) setting(name string) string { return m.flags.Lookup(name).Value.String() }

// idleTimeout returns the value of -idle-timeout.
func (m *member) idleTimeout() time.Duration {
	d, _ := time.ParseDuration(m.setting("idle-timeout")) // package flag has validated it
	return d
}

// consistency returns the option that lets a kind with state run under -lookup. A lookup other than partition, which is the
// default with -store, is the operator's choice to allow duplicate activations.
func (m *member) consistency() []cluster.KindOption {
	if m.setting("lookup") == "partition" {
		return nil
	}
	return []cluster.KindOption{cluster.Eventual()}
}

// loadFlag returns -load and its value if that makes the node a client.
func (m *member) loadFlag() string {
	if m.load <= 0 {
		return ""
	}
	return fmt.Sprint("-load ", m.load)
}

// hostedKinds returns the kinds to host, or an error if the command's own flags are invalid.
func (m *member) hostedKinds(store state.Store) ([]cluster.Kind, error) {
	var errs []error
	if m.load < 0 {
		errs = append(errs, fmt.Errorf("member: -load %d must not be negative; omit it to run a member", m.load))
	}
	var records *ledger.Client
	if m.ledger != "" {
		if u, err := url.Parse(m.ledger); err != nil || u.Scheme != "http" || u.Host == "" {
			errs = append(errs, fmt.Errorf("member: invalid -ledger URL %q; use http://host:port/ledger", m.ledger))
		}
		records = ledger.Dial(m.ledger)
	}
	known := knownKinds(m.setting("name"), records, store, m.consistency()...)
	var kinds []cluster.Kind
	for _, name := range program.List(m.kinds) {
		if kind, ok := known[name]; !ok {
			errs = append(errs, fmt.Errorf("member: unknown kind %q in -kinds; available kinds: %s", name, names(known)))
		} else if m.load == 0 { // a client hosts nothing
			kinds = append(kinds, kind)
		}
	}
	return kinds, errors.Join(errs...)
}

func names(kinds map[string]cluster.Kind) string {
	return strings.Join(slices.Sorted(maps.Keys(kinds)), ", ")
}
