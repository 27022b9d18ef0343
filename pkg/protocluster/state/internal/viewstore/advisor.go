package viewstore

import (
	"encoding/json"
	"log/slog"
	"strings"
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// This file logs advice about the stored view, the row that lists a cluster's members.

// An advisor logs the problems that arise from sharing or copying a database, with their remedies.
type advisor struct {
	node               cluster.Node
	log                *slog.Logger
	waitWarning        sync.Once
	connectionsWarning sync.Once
}

// A viewSummary is the part of a stored view that an advisor needs.
type viewSummary struct {
	Override string `json:"override"` // not empty while a node waits to replace members that don't respond
	Members  []struct {
		ID    string `json:"id"`
		State string `json:"state"`
	} `json:"members"`
}

func summarize(view []byte) (s viewSummary) {
	_ = json.Unmarshal(view, &s) // the membership protocol reports a corrupt view
	return s
}

// warnIfWaitingToReplace logs how to skip the wait if view shows that this node is waiting to replace all the members.
func (a *advisor) warnIfWaitingToReplace(view []byte) {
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

	a.waitWarning.Do(func() {
		a.log.Warn("membership: the database lists members that don't admit this node, as it does after a copy, a restore or a "+
			"password change; if you are certain that no running member is configured with this database, "+
			"skip the wait by running the statement in sql; "+
			"never do so if a member might be paused, unreachable or unable to log in, because an identity could then be active twice",
			"sql", deleteViewSQL(a.node.ClusterName()))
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

	a.connectionsWarning.Do(func() {
		a.log.Warn("membership: the members may open more connections than the database accepts; "+
			"lower pool_max_conns in the URL, or raise the server's limit", "members", members, "each", c.PerMember, "limit", c.Limit)
	})
}

// deleteViewSQL returns the SQL statement that deletes the view of the named cluster.
func deleteViewSQL(name string) string {
	return "DELETE FROM grain_view WHERE cluster = '" + strings.ReplaceAll(name, "'", "''") + "'"
}
