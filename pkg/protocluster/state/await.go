package state

import (
	"context"
	"errors"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A method that calls grain.Await has two steps, but takes effect as one: the first may change nothing, so the call can
// run again until the second is saved.

var errChangedBeforeAwait = errors.New("the method changed the state, posted or scheduled outside the continuation of grain.Await; " +
	"make the change in the continuation, or in an earlier method that posts this one")

// Await implements grains.Steps.
func (k *keeper) Await(ctx context.Context) error {
	s := currentStep(ctx)
	if s == nil || k.manual { // a Manual kind saves nothing between the steps
		return nil
	}
	a := of(ctx)
	s.awaits = true
	if a.state.differsFrom(&s.start) {
		a.steps.reject(errChangedBeforeAwait)
	}
	return s.invalid
}

// unlessErased returns a continuation of r that calls then, unless Erase has deleted the call meanwhile. It would
// otherwise write to the erased identity.
func (r *request) unlessErased(then actor.Continuation) actor.Continuation {
	return func(value any, err error) {
		postErased := r.posted != nil && r.posted.erased
		if !postErased && !r.scheduleErased {
			then(value, err)
		}
	}
}
