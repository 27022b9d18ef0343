package assembled

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	kinds "github.com/protocluster/workshop/chapters/chapter4/01_kinds"
	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	pidcache "github.com/protocluster/workshop/chapters/chapter4/05_pidcache"
	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	drain "github.com/protocluster/workshop/chapters/chapter4/08_drain"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

const (
	defaultTerm  = time.Second // the default lease duration
	defaultSweep = time.Second // the longest default interval between the sweeps for idle actors
)

// Config configures a [Lookup]. The zero value selects the defaults.
type Config struct {
	// Term is the lease duration. Zero means one second.
	Term time.Duration
	// Eviction is the eviction policy for kinds wrapped by [Lookup.Kind]. By default,
	// the sweeps evict nothing.
	Eviction eviction.Policy
}

// Lookup is an identity lookup built from the exercises. Several nodes may share one.
type Lookup struct {
	config Config
	nodes  sync.Map // address to *locator, for the middleware that Kind adds
}

var _ cluster.IdentityLookup = (*Lookup)(nil)

// New returns a lookup with the default configuration.
func New() *Lookup { return NewWith(Config{}) }

// NewWith returns a lookup with the given configuration.
func NewWith(c Config) *Lookup {
	if c.Term <= 0 {
		c.Term = defaultTerm
	}
	if c.Eviction.Sweep <= 0 {
		c.Eviction.Sweep = defaultSweep
		if idle := c.Eviction.Idle; idle > 0 {
			c.Eviction.Sweep = min(max(idle/10, 10*time.Millisecond), defaultSweep)
		}
	}
	return &Lookup{config: c}
}

// Bind implements [cluster.IdentityLookup]. If any required exercises are still stubs, it
// returns an error that lists them.
func (l *Lookup) Bind(host cluster.Host) (cluster.Locator, error) {
	if missing := missingCore(); len(missing) > 0 {
		return nil, fmt.Errorf("assembled: exercises %s are not implemented yet; run \"go tool workshop next\" to see where to continue",
			strings.Join(missing, ", "))
	}
	ctx, cancel := context.WithCancel(context.Background()) //nolint:forbidigo // Bind takes no context; Close cancels this one
	n := &locator{lookup: l, host: host, term: l.config.Term, ctx: ctx, cancel: cancel,
		kinds: kinds.New(), cache: pidcache.New(), wake: make(chan struct{}, 1), given: make(map[cluster.Identity]uint64)}
	for _, name := range host.Self().Kinds {
		if err := n.kinds.Register(cluster.Kind{Name: name}); err != nil { // the host holds the props
			cancel()
			return nil, fmt.Errorf("assembled: %w", err)
		}
	}
	n.finder = lookup.New(n)
	n.gate = failover.New(placement.Owner, holdTerms*n.term)
	n.drainer = drain.New(n)
	n.idle = eviction.New(l.config.Eviction, n.evict)
	n.votes = implemented("4.9")
	// A silent member is removed from the view only after its lease has expired, so no
	// member that was removed before this node joined can still hold a lease. Backdate
	// the first view to skip the initial wait.
	n.gate.Change(time.Now().Add(-holdTerms*n.term), host.View())
	n.Update(host.View())
	l.nodes.Store(host.Self().Address, n)
	n.tasks.Go(n.keepLease)
	n.tasks.Go(func() { n.idle.Run(ctx) })
	return n, nil
}
