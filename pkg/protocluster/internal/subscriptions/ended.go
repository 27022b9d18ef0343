package subscriptions

import (
	"context"
	"errors"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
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
func StatusIn(ctx context.Context, store driver.Store, topic Mark, id cluster.Identity) (Status, error) {
	switch r, err := topic.subscribers().load(ctx, store, nameOf(id)); {
	case r.State.JSON != nil:
		return active, err
	case r.Version > 0:
		return ended, err
	default:
		return unknown, err
	}
}

var errNoAnswer = errors.New("pubsub: a member that hosts topics did not answer")

// HasEnded reports whether a subscription has ended, given its status in the store of id's kind. If a member may keep it elsewhere,
// HasEnded asks that member, and fails unless it answers within MaxNotice.
func HasEnded(ctx context.Context, node *cluster.Cluster, topic Mark, id cluster.Identity, status Status) (bool, error) {
	others := otherHosts(node, id.Kind)
	if status == active || len(others) == 0 {
		return status == ended, nil
	}

	topics, allAnswered := askForTopics(ctx, node, others, id)
	if slices.ContainsFunc(topics, func(name string) bool { return MarkOf(name) == topic }) {
		return false, nil
	}
	if !allAnswered {
		return false, errNoAnswer
	}
	return true, nil
}
