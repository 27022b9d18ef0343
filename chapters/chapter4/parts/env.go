package parts

import (
	"context"
	"errors"
	"time"
)

const (
	// MaxStep is the longest that an actor takes to start, to handle one message, or to stop.
	MaxStep = 500 * time.Millisecond
	// Silence is how long the registry keeps listing a member that sends no heartbeats.
	Silence = 3 * time.Second
	// Idle is how long an activation stays after it has handled its last message.
	Idle = 30 * time.Second
)

var (
	// ErrUnknownKind means that no member hosts an identity's kind.
	ErrUnknownKind = errors.New("parts: no member hosts this kind")
	// ErrNotDelivered means that a request has not arrived, and never will. The other member may be down, or only cut off.
	ErrNotDelivered = errors.New("parts: the request was not delivered")
)

// An Identity names a virtual actor, such as user/123.
type Identity struct{ Kind, Name string }

func (id Identity) String() string { return id.Kind + "/" + id.Name }

// A Kind starts a new activation of id on every call.
type Kind func(id Identity) Actor

// An Actor is one activation. It has no goroutine or lock of its own, and never fails or calls the cluster.
type Actor interface {
	Receive(message string) (reply string)
	Stop()
}

// A View is the registry's list of the members.
type View struct {
	Epoch   int                 // starts at 1, and rises by 1 whenever Members changes, which a quick restart needn't do
	Members map[string][]string // the kinds that each member hosts, by address
}

// Env is a member's only connection to the others. It is safe for concurrent use.
type Env interface {
	// Self returns this member's address. A member that restarts keeps its address and nothing else.
	Self() string

	// Heartbeat asks the registry to list this member with the given kinds, even if it has been removed.
	// It returns a copy of the view at the moment when the registry did so. During a network fault, it can
	// fail, or block until the fault ends and then return a view that is long out of date. A crash of this member ends it.
	Heartbeat(kinds []string) (View, error)

	// Send calls [Member.Serve] at most once on the member at an address, which may be this one. It returns
	// when the reply arrives, the connection fails or ctx is done. If that member is already down, the error is
	// [ErrNotDelivered]. After any other error, the request may have been served, or may still be.
	// A member that has crashed sends no reply.
	Send(ctx context.Context, to string, r Request) (Reply, error)
}
