package stage

import (
	"context"
	"errors"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/chapters/capstone/payments"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// providerLane is the provider's name in traces, and in the schedules of [Explore].
const providerLane = "provider"

// An externalProvider makes a [Provider] an external system, so that [Explore] draws its calls and
// injects faults into them.
type externalProvider struct{ provider *Provider }

// Charge implements [payments.Provider].
func (e externalProvider) Charge(ctx context.Context, c payments.Charge) error {
	var answer error
	_, err := testkit.External(ctx, providerLane, c, func(ctx context.Context, c payments.Charge) (r receipt, _ error) {
		r, answer = e.provider.charge(ctx, c)
		return r, answer
	})
	if !errors.Is(err, answer) && !errors.Is(err, context.Canceled) { // the latter means that the member was killed
		e.provider.unanswered.Store(true)
	}
	return err
}

// A receipt shows in a trace what a call to the provider did.
type receipt struct {
	Charged dollars
	Total   dollars // taken from the customer so far
}

type dollars int64

func (d dollars) String() string { return crowd.Dollars(int64(d)) }

// receipt returns the receipt for the attempt with the given index.
func (p *Provider) receipt(index int) (r receipt) {
	p.mu.Lock()
	defer p.mu.Unlock()
	last := p.attempts[index]
	for _, a := range p.attempts[:index+1] {
		if a.Customer == last.Customer && a.Took() {
			r.Total += dollars(a.Cents)
		}
	}
	if last.Took() {
		r.Charged = dollars(last.Cents)
	}
	return r
}
