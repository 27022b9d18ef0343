package grains

// Logger is the context key of the node's *slog.Logger, in a kind's work that runs outside of an actor.
type Logger struct{}

// Node is the context key of the *cluster.Cluster in that work.
type Node struct{}
