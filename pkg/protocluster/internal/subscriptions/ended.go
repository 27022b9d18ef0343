package subscriptions

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// A TopicID identifies the topic of a publication to a subscriber. It is the value of the header grains.TopicHeader.
type TopicID string

// TopicIDOf returns the ID of a topic. Unlike the name, it is always short and valid UTF-8.
func TopicIDOf(topic string) TopicID { return TopicID(hash(topic)) }

// A Status is what one store has of a subscription.
type Status int

const (
	unknown Status = iota // it has no record
	active
	// Ended means that the subscription has existed, and no longer does.
	Ended
)

// StatusIn returns what store has of the subscription of id to a topic.
func StatusIn(ctx context.Context, store driver.Store, topic TopicID, id cluster.Identity) (Status, error) {
	switch r, err := topic.subscribers().load(ctx, store, nameOf(id)); {
	case r.State.JSON != nil:
		return active, err
	case r.Version > 0:
		return Ended, err
	default:
		return unknown, err
	}
}
