// Package planted has the resale services against which a learner's scenarios are run: two that are
// correct, and others that each break one rule. Reading it gives the bugs away.
package planted

import (
	"github.com/protocluster/workshop/chapters/capstone/market"
	"github.com/protocluster/workshop/chapters/capstone/theater"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A Service is an implementation of the resale service.
type Service string

// The correct services.
const (
	Prompt    Service = "prompt"    // charges cards in the background of the show's grain
	Leisurely Service = "leisurely" // charges cards in another grain, and moves the ticket well after it has paid the seller
)

// The buggy services are variants of Prompt.
const (
	secondBuyer   Service = "second-buyer"
	lateWithdraw  Service = "late-withdrawal"
	newKey        Service = "new-key"
	errorDeclines Service = "error-declines"
	directDeposit Service = "direct-deposit"
	paysOnDecline Service = "pays-on-decline"
	noKeys        Service = "no-keys"
	inMemory      Service = "in-memory"

	lateOffer     Service = "late-offer"
	keyPerSeat    Service = "key-per-seat"
	paysFirst     Service = "pays-first-owner"
	restoresSeats Service = "restores-seats"
)

// A Bug describes a service that breaks one rule.
type Bug struct {
	Service Service
	Rule    string
	Does    string // shown once the bug is caught
	Nudge   string // shown until then
}

// Bugs returns the planted bugs, in the order of their rules.
func Bugs() []Bug {
	return []Bug{
		{secondBuyer, "One winner", "accepts a second buyer", "Who else might want the seat, and at what moment?"},
		{lateWithdraw, "One winner", "withdraws a seat that is being bought", "Buyers aren't the only customers who compete for a ticket."},
		{newKey, "Payment", "charges a card again after a lost response",
			"Do you check exact amounts, in a scenario that charges a good card even without faults?"},
		{errorDeclines, "Payment", "takes a timeout for a decline", "Which outcomes does the rule allow once a good card is accepted?"},
		{directDeposit, "Payment", "pays the seller again after a crash", "A sale has two sides. Do you check the exact amount on both?"},
		{paysOnDecline, "Payment", "pays the seller for a declined card", "Not every payment succeeds. What must be true then?"},
		{noKeys, "Retries", "executes a repeated request again", "The client retries for you. Is each answer that it returns true?"},
		{inMemory, "Progress", "forgets a purchase in a crash", "Would your check pass if nothing happened after Buy?"},
	}
}

// OptionalBugs returns the bugs that the README's example misses. They need the right requests, but no fault.
func OptionalBugs() []Bug {
	return []Bug{
		{lateOffer, "One winner", "changes the price of a seat that is being bought", "Do you try everything that the rule forbids?"},
		{keyPerSeat, "Payment", "uses one key for every sale of a seat", "What might work the first time, and only then?"},
		{paysFirst, "Payment", "always pays a ticket's first owner", "Which role is always played by the same customer?"},
		{restoresSeats, "One winner", "undoes changes to other seats when a purchase settles",
			"An accepted request must take effect. Which ones are allowed while a purchase is pending?"},
	}
}

const cashierKind = "cashier"

// Kinds returns the service's kinds.
func (s Service) Kinds(env theater.Env) []cluster.Kind {
	l := ledger{s, env.Payments}
	keep := state.Durable(env.Store, state.Type[book]{})
	if s == noKeys {
		keep = state.Keep(env.Store, state.Type[book]{})
	}
	return []cluster.Kind{
		market.NewResaleKind(func() market.ResaleGrain { return l }, keep),
		cluster.NewKind(cashierKind, actor.PropsFromFunc(l.receive), state.Durable(env.Store, state.Type[struct{}]{})),
	}
}

// Messages returns a value of each Go type that the services post.
func (Service) Messages() []any { return []any{&sale{}, &settlement{}} }
