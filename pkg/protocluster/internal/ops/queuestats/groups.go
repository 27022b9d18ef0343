package queuestats

import (
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

const (
	// maxGroups is the number of groups that a census names for each method.
	maxGroups = 5
	// minInSample is the number of calls that a group must have in a sample. Smaller counts are mostly sampling noise.
	minInSample = 20
)

// A waiter is a waiting call, which stands for a number of them.
type waiter struct {
	route

	behind bool
	weight float64
}

// noteWaiter lets e stand for the given number of calls, if it is waiting.
func (c *count) noteWaiter(e *inspect.Entry, weight float64) {
	waits := e.Call.Status == callstatus.Queued || e.Call.Status == callstatus.Blocked
	if waits && !c.running[callstatus.OriginalID(e.ID)] {
		k := key{e.To.Kind, e.Method}
		c.waiters[k] = append(c.waiters[k], waiter{route{e.From.String(), e.To}, e.Call.Status == callstatus.Blocked, weight})
	}
}

// behindFailures returns the number of a method's calls that are behind one that has failed or is parked.
func (c *count) behindFailures(k key) int {
	var sum float64
	for _, one := range c.waiters[k] {
		if one.behind && c.failed[one.route] {
			sum += one.weight
		}
	}
	return int(math.Round(sum))
}

// largestGroups returns the groups of w with the most waiting calls. Groups are not stored, so it asks a member that knows them.
func (r Report) largestGroups(ctx context.Context, node *cluster.Cluster, w *inspect.MethodWork, waiters []waiter) []inspect.Group {
	if r.grouper[w.Method] == nil || len(waiters) == 0 {
		return nil
	}
	request := &statepb.Groups{Method: w.Method}
	for _, one := range waiters {
		request.Names = append(request.Names, one.to.Identity)
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	reply, _ := actor.Ask[*statepb.Groups](ctx, node.System(), r.grouper[w.Method], statepb.NewGroupsRequest(request))
	if len(reply.GetNames()) != len(waiters) {
		return nil
	}
	seen := make(map[string]int)
	sums := make(map[string]float64)
	for i, name := range reply.GetNames() {
		seen[name]++
		sums[name] += waiters[i].weight
	}
	var groups []inspect.Group
	for name, sum := range sums {
		if !w.Estimated || seen[name] >= minInSample {
			groups = append(groups, inspect.Group{Name: name, Waiting: int(math.Round(sum))})
		}
	}
	slices.SortFunc(groups, func(a, b inspect.Group) int {
		return cmp.Or(cmp.Compare(b.Waiting, a.Waiting), cmp.Compare(a.Name, b.Name))
	})
	return groups[:min(len(groups), maxGroups)]
}
