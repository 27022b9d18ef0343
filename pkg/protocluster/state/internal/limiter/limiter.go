package limiter

import (
	"sync"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/logs"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/storeclient"
)

// A Limiter enforces the limits and pauses of one kind's methods. Package state configures it before the member starts, and the member
// then calls [Limiter.Run]. The kind's inboxes consult it before each posted call, which they may do concurrently.
type Limiter struct {
	backend *storeclient.Backend
	running RunningFunc

	limits map[string]semaphore.Limit              // by method
	groups map[string]func(identity string) string // state.Groups.Of, by method

	pauses   pauseCache
	hosts    sync.Map // *host by *cluster.Cluster, since several nodes in one process may share a kind
	warnings logs.Throttle
}

// A RunningFunc lists up to [MaxReported] attempts at the kind's calls that are running on node.
type RunningFunc func(node *cluster.Cluster) []*statepb.Attempts_Running

// New returns a limiter without limits.
func New(backend *storeclient.Backend, running RunningFunc) *Limiter {
	return &Limiter{
		backend: backend,
		running: running,
		limits:  make(map[string]semaphore.Limit),
		groups:  make(map[string]func(string) string),
	}
}

// SetLimit sets the limit of a method.
func (l *Limiter) SetLimit(method string, inProgress int, perSecond float64) {
	l.limits[method] = semaphore.Limit{InProgress: inProgress, PerSecond: perSecond, PerGroup: l.limits[method].PerGroup}
}

// SetGroups sets the groups of a method, and their limit. It returns false if the method has no limit.
func (l *Limiter) SetGroups(method string, of func(identity string) string, inProgress int) bool {
	limit, limited := l.limits[method]
	if !limited {
		return false
	}
	limit.PerGroup = inProgress
	l.limits[method] = limit
	l.groups[method] = of
	return true
}

// IsLimited reports whether a method has a limit.
func (l *Limiter) IsLimited(method string) bool {
	_, limited := l.limits[method]
	return limited
}

// PermitsOn returns the permits of a method on node, or nil if [Limiter.Run] is not running there.
func (l *Limiter) PermitsOn(node *cluster.Cluster, method string) *Permits {
	h, ok := l.hosts.Load(node)
	if !ok {
		return nil
	}
	return h.(*host).ensureMethod(method).permits
}
