package activation

import (
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// isFuture reports whether pid refers to a local or remote future, which means that a caller waits for one reply.
func isFuture(pid *actor.PID) bool { return actor.Internal(hooks.Key{}).IsFuture(pid) }
