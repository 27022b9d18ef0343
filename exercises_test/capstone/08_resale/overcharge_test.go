package resale_test

import (
	"fmt"
	"slices"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// A period is the part of a run since the money last matched the sales.
type period struct {
	before    int       // the number of the provider's attempts before it
	purchases []request // those that were accepted in it
}

func (d desk) closePeriod() { *d.open = period{before: len(d.Payments.Attempts(""))} }

// overcharge returns the report for a purchase that was charged more than once, and highlights its charges
// in the trace. It returns f if there is none.
func (d desk) overcharge(f story.Failure) story.Failure {
	for _, r := range d.open.purchases {
		alike := slices.DeleteFunc(slices.Clone(d.open.purchases), func(other request) bool {
			return other.customer != r.customer || other.card != r.card || other.cents != r.cents
		})
		calls, keyless := d.charges(r)
		if len(calls) <= len(alike) {
			continue
		}
		what, how := fmt.Sprintf("%d purchases by %s at %s were", len(alike), r.customer, crowd.Dollars(r.cents)), "without a key"
		if len(alike) == 1 { // otherwise the charges can't be matched with the purchases
			what = fmt.Sprintf("One purchase by %s was", r.customer)
			d.Repeated(calls...)
		}
		if !keyless {
			how = fmt.Sprintf("under %d different keys", len(calls))
		}
		return story.Failure{Misconception: "a-key-names-an-attempt", Read: "the-rules",
			Happened: fmt.Sprintf("%s charged %d times, %s.", what, len(calls), how),
			Lesson: "The provider recognizes a repeat only by its key, and a charge that seems to fail may have taken the money. " +
				"What stays the same in every attempt to charge for one purchase?"}
	}
	return f
}

// charges returns the calls in the open period that took the money for a purchase like r, and whether one had no key.
func (d desk) charges(r request) (calls []int, keyless bool) {
	for i, a := range d.Payments.Attempts("") {
		if i >= d.open.before && a.Took() && a.Customer == r.customer && a.Card == r.card && a.Cents == r.cents {
			calls, keyless = append(calls, i+1), keyless || a.Key == ""
		}
	}
	return calls, keyless
}
