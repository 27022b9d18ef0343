package subscriptions

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A Mark identifies the topic of a publication to a subscriber. It is the value of the header grains.TopicHeader.
type Mark string

// MarkOf returns the mark of a topic. Unlike the name, it is always short and valid UTF-8.
func MarkOf(topic string) Mark { return Mark(hash(topic)) }

// A Status is what one store has of a subscription.
type Status int

const (
	unknown Status = iota // it has no record
	active
	ended
)

// StatusIn returns what store has of the subscription of id to a topic.
func StatusIn(ctx context.Context, store driver.Store, topic Mark, id cluster.Identity) (status Status, _ error) {
	err := call(ctx, func(ctx context.Context) error {
		r, err := store.Load(ctx, topic.subscribers().record(nameOf(id)), actor.Token{})
		switch {
		case r.State.JSON != nil:
			status = active
		case r.Version > 0:
			status = ended
		}
		return err
	})
	return status, err
}

// HasEnded reports whether a subscription has ended, given its status in the store of id's kind. If a member may keep it elsewhere,
// HasEnded asks that member until it answers or leaves the view. It fails only if ctx is done first.
func HasEnded(ctx context.Context, node *cluster.Cluster, topic Mark, id cluster.Identity, status Status) (bool, error) {
	if status == active {
		return false, nil
	}
	for {
		others := otherHosts(node, id.Kind)
		if len(others) == 0 {
			return status == ended, nil
		}

		topics, allAnswered := askForTopics(ctx, node, others, id)
		for _, name := range topics {
			if MarkOf(name) == topic {
				return false, nil
			}
		}
		if allAnswered {
			return true, nil
		}
		if !background.Sleep(ctx, MaxNotice/10) {
			return false, ctx.Err()
		}
	}
}
