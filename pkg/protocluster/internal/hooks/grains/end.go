package grains

// End is the reason why an activation ends.
type End uint8

// The reasons why an activation ends.
const (
	Itself  End = iota // it stopped itself
	Idle               // it was idle or least recently used
	Moved              // its identity moved to another member
	Leaving            // its member is leaving the cluster
)

// Failed is a context key for the *actor.Stopping and *actor.Stopped handlers. Its value
// is a bool that reports whether the actor is stopping because it failed, or had failed
// when it was told to stop.
type Failed struct{}

// Killed is the context key for an *atomic.Bool that package testkit sets when it kills the
// actor's node.
type Killed struct{}
