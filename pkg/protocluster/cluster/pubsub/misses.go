package pubsub

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// warnEvery is the least time between a node's warnings about missed publications of one topic.
const warnEvery = time.Minute

// misses reports the publications of one topic that subscribers don't receive. It is safe for concurrent use.
type misses struct {
	node   *cluster.Cluster
	topic  string // empty if the receivers are topics
	warned logs.Throttle
}

// note counts n deliveries that have failed, and describes their subscribers for the log.
func (m *misses) note(subscriber string, n int, why error) {
	inspect.Of(m.node).MissedPublications.Add(uint64(n))
	switch {
	case !m.warned.Allow(warnEvery):
	case m.topic == "":
		m.node.System().Logger().Warn("pubsub: a handler's publications have not reached their topic", "topic", subscriber, "error", why)
	default:
		m.node.System().Logger().Warn("pubsub: a subscriber misses publications", "topic", m.topic, "subscriber", subscriber, "error", why)
	}
}
