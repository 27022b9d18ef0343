package dashboard

import (
	"log/slog"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/command"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
)

// ReporterConfig configures a [Reporter]. The zero value is valid.
type ReporterConfig struct {
	// Name is the member's display name. The default is its address.
	Name string
	// Token is required from dashboards, as [Config.Token], and from admin commands. If
	// it is empty, the reporter responds to anyone who can reach the node's port. Such
	// callers can already send messages to the node's actors.
	Token string
	// Names includes the names of sampled identities in reports, which otherwise contain only hashes.
	// It also lets any authenticated caller run the admin commands that list identities. Searching
	// for a known identity works either way.
	Names bool
	// Inspect lets operators read stored state, events and the requests of schedules with the inspect command, and adds
	// the inspector to a [Page] of this node. The inspector also lists identities, retries and drops posted calls, and pauses
	// background work. It requires the token or, if there is none, a loopback connection.
	Inspect bool
}

// A Reporter records the activity of one node and reports it to dashboards and admin
// commands. It is safe for concurrent use, and its methods do not block.
type Reporter struct {
	reporter *reporter.Reporter
}

// NewReporter returns a reporter. Each node needs its own.
func NewReporter(config ReporterConfig) *Reporter {
	return &Reporter{reporter: reporter.New(reporter.Config(config))}
}

// Watch returns a copy of c in which r observes every kind and serves reports on the
// node's port. Kinds that are added to the copy later are not observed. After creating
// the node, call [Reporter.Attach] or [NewPage].
func (r *Reporter) Watch(c *cluster.Config) *cluster.Config {
	return r.reporter.Watch(c, command.New(r.reporter).Service())
}

// Attach connects r to the node that was created from the result of [Reporter.Watch].
// Until then, r rejects all calls.
func (r *Reporter) Attach(node *cluster.Cluster) { r.reporter.Attach(node) }

// OnDrain sets the function to call when an operator drains the node with package admin.
// The function should make the program leave the cluster and exit, as on SIGTERM. It must
// not block, and may be called more than once. Without OnDrain, the node refuses to be
// drained.
func (r *Reporter) OnDrain(leave func()) { r.reporter.OnDrain(leave) }

// Log returns a handler that passes records to next, and keeps the last 100 at level WARN
// or above, with their attributes, for the admin failures command. Anyone who can query
// the reporter can read them, so don't use Log if your warnings contain secrets.
func (r *Reporter) Log(next slog.Handler) slog.Handler { return r.reporter.Log(next) }
