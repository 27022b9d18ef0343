package parts

import (
	"fmt"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Config holds what the lab changes about a member.
type Config struct {
	// Idle is how long an actor stays after its last message. Zero means the constant [Idle].
	Idle time.Duration
	// Trace, unless it is nil, is called with what each function of a part does for an identity. It must be safe for concurrent use.
	Trace func(id Identity, function, action string)
	// Viewed, unless it is nil, is called with each heartbeat's view, once the member has installed it.
	Viewed func(View)
}

func (c Config) trace(id cluster.Identity, function, format string, args ...any) {
	if c.Trace != nil {
		c.Trace(Identity{Kind: id.Kind, Name: id.Identity}, function, fmt.Sprintf(format, args...))
	}
}

func (c Config) viewed(view View) {
	if c.Viewed != nil {
		c.Viewed(view)
	}
}
