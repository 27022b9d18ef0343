package viewstore

import (
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// othersInterval is how often a member reads the views of the other clusters.
const othersInterval = 10 * time.Second

// An advisor logs the problems that arise from sharing or copying a database, with their remedies.
type advisor struct {
	node    cluster.Node
	log     *slog.Logger
	others  func(context.Context) (map[string][]byte, error)
	waiting sync.Once
	crowded sync.Once

	mu      sync.Mutex
	checked time.Time       // when others was last called
	warned  map[string]bool // by cluster name
}

// A summary is the part of a stored view that an advisor needs.
type summary struct {
	Override string `json:"override"`
	Members  []struct {
		ID    string   `json:"id"`
		Kinds []string `json:"kinds"`
		State string   `json:"state"`
	} `json:"members"`
}

func summarize(view []byte) (s summary) {
	_ = json.Unmarshal(view, &s) // the membership protocol reports a corrupt view
	return s
}

// wrote logs how to skip the wait if view shows that this node is waiting to replace all the members.
func (a *advisor) wrote(view []byte) {
	s := summarize(view)
	if s.Override == "" {
		return
	}
	self, _, _ := strings.Cut(a.node.Self().ID, ".") // rejoining adds a suffix
	for _, m := range s.Members {
		if strings.HasPrefix(m.ID+".", self+".") {
			return
		}
	}
	a.waiting.Do(func() {
		a.log.Warn("membership: the database lists members that don't admit this node, as it does after a copy, a restore or a "+
			"password change; if you are certain that no running member is configured with this database, "+
			"skip the wait by running the statement in sql; "+
			"never do so if a member might be paused, unreachable or unable to log in, because an identity could then be active twice",
			"sql", deleteView(a.node.ClusterName()))
	})
}

// checkConnections logs a warning, once, if the members in view could exhaust the server's connections. It
// assumes that their pools are as large as this member's.
func (a *advisor) checkConnections(view []byte, c Connections) {
	if c.Limit == 0 || a.node.Client() {
		return
	}
	members := 0
	for _, m := range summarize(view).Members {
		if m.State == "up" {
			members++
		}
	}
	if members*c.PerMember <= c.Limit {
		return
	}
	a.crowded.Do(func() {
		a.log.Warn("membership: the members may open more connections than the database accepts; "+
			"lower pool_max_conns in the URL, or raise the server's limit", "members", members, "each", c.PerMember, "limit", c.Limit)
	})
}

// checkOthers logs a warning, once for each cluster, if its view lists members that host this member's kinds.
func (a *advisor) checkOthers(ctx context.Context) {
	if a.node.Client() || !a.isDue() {
		return
	}
	views, err := a.others(ctx)
	if err != nil {
		return // reading the view reports an outage
	}
	for name, view := range views {
		if kinds := a.sharedKinds(summarize(view)); len(kinds) > 0 && a.isNew(name) {
			a.log.Warn("membership: another cluster in this database hosts the same kinds; if their state is also in one database, "+
				"each cluster locks the other out of it; use the same cluster name, or give each cluster its own database or schema; "+
				"if all members of the other cluster have exited, delete its view with the statement in sql",
				"other", name, "kinds", strings.Join(kinds, ","), "sql", deleteView(name))
		}
	}
}

// sharedKinds returns this member's kinds that an active member of other also hosts.
func (a *advisor) sharedKinds(other summary) []string {
	var shared []string
	for _, m := range other.Members {
		for _, kind := range m.Kinds {
			if m.State == "up" && !slices.Contains(shared, kind) && slices.Contains(a.node.Self().Kinds, kind) {
				shared = append(shared, kind)
			}
		}
	}
	return shared
}

func (a *advisor) isDue() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	if time.Since(a.checked) < othersInterval {
		return false
	}
	a.checked = time.Now()
	return true
}

func (a *advisor) isNew(name string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	before := a.warned[name]
	a.warned[name] = true
	return !before
}

// deleteView returns the SQL statement that deletes the view of the named cluster.
func deleteView(name string) string {
	return "DELETE FROM grain_view WHERE cluster = '" + strings.ReplaceAll(name, "'", "''") + "'"
}
