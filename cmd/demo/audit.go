package main

import (
	"cmp"
	"fmt"

	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// An audit checks the fencing tokens in replies. If no user is ever active in two places,
// each user's tokens never decrease, and each token belongs to exactly one activation.
// The check depends on the order of replies, so each user must have at most one request
// in flight.
type audit struct {
	newest    map[cluster.Identity]*userpb.Visited
	checked   int
	backwards int   // replies with an older token than the previous one
	odd       int   // replies whose token is missing or does not match the activation
	fault     error // the first violation of either type
}

// check checks the next reply from id.
func (a *audit) check(id cluster.Identity, answer *userpb.Visited) {
	a.checked++
	before := a.newest[id]
	order := compare(answer.GetToken(), before.GetToken())
	switch {
	case order < 0:
		a.backwards++
	case answer.GetToken() == nil, before != nil && (order == 0) != (answer.GetActivation() == before.GetActivation()):
		a.odd++
	default:
		a.newest[id] = answer
		return
	}
	if a.fault == nil {
		a.fault = fmt.Errorf("demo: fencing violation: %v replied %s, but previously %s", id, source(answer), source(before))
	}
}

// compare returns -1 if a is older than b, 0 if they are equal, and +1 if a is newer.
func compare(a, b *userpb.Token) int {
	return cmp.Or(cmp.Compare(a.GetEpoch(), b.GetEpoch()), cmp.Compare(a.GetCounter(), b.GetCounter()))
}

// source describes the origin of a reply.
func source(v *userpb.Visited) string {
	return fmt.Sprintf("from %s with token %s (activation %s)", v.GetMember(), text(v.GetToken()), v.GetActivation())
}

// text formats a token for display.
func text(t *userpb.Token) string { return fmt.Sprintf("%d.%d", t.GetEpoch(), t.GetCounter()) }
