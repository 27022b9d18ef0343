package viewstore

import (
	"encoding/json"
	"log/slog"
	"strings"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// An advisor logs the problems that arise from sharing or copying a database, with their remedies.
type advisor struct {
	node    cluster.Node
	log     *slog.Logger
	waiting sync.Once
	crowded sync.Once
}

// A summary is the part of a stored view that an advisor needs.
type summary struct {
	Override string `json:"override"`
	Members  []struct {
		ID    string `json:"id"`
		State string `json:"state"`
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

// deleteView returns the SQL statement that deletes the view of the named cluster.
func deleteView(name string) string {
	return "DELETE FROM grain_view WHERE cluster = '" + strings.ReplaceAll(name, "'", "''") + "'"
}
