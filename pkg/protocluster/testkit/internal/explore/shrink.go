package explore

import (
	"regexp"
	"slices"
	"strings"
)

// otherOrders is the number of orders in which a schedule must pass without a fault before that fault is
// considered necessary.
const otherOrders = 16

// varying matches the words of an error that may differ between runs with the same failure: amounts,
// times and generated IDs.
var varying = regexp.MustCompile(`-?[\w.]*\d[\w.]*`)

// sameFailure reports whether o fails in the same way as failure.
func (o outcome) sameFailure(failure outcome) bool {
	gist := func(err error) string {
		line, _, _ := strings.Cut(err.Error(), "\n")
		return varying.ReplaceAllString(line, "#")
	}
	return o.err != nil && gist(o.err) == gist(failure.err)
}

// shrink returns a run with the same failure as o, from whose schedule nothing more can be removed.
func (e *search) shrink(o outcome) outcome {
	for _, plan := range slices.Concat(o.plan.simpler(), o.plan.reordered()) {
		if simpler := e.run(plan); simpler.sameFailure(o) {
			return e.shrink(simpler)
		}
	}
	return o
}

// simpler returns the schedules that are one step simpler than s.
func (s schedule) simpler() (all []schedule) {
	for i := range s.faults {
		all = append(all, schedule{s.order, s.without(i)})
		// The fault may only have caused a retry, so that a later fault's point has a higher number.
		for j := i; j < len(s.faults)-1; j++ {
			if rest := s.without(i); rest[j].at.n > 1 {
				rest[j].at.n--
				all = append(all, schedule{s.order, rest})
			}
		}
	}
	for i, f := range s.faults {
		if f.lasts > faultTime && f.action != hold {
			shorter := slices.Clone(s.faults)
			shorter[i].lasts = 0
			all = append(all, schedule{s.order, shorter})
		}
	}
	if s.order != 0 {
		all = append(all, schedule{faults: s.faults})
	}
	return all
}

// reordered returns schedules that have one fault less than s, and another order. A fault shifts the timing of
// a run, so it can expose a race that would also happen without it.
func (s schedule) reordered() (all []schedule) {
	for order := range uint64(otherOrders) {
		for i := range s.faults {
			if order != s.order {
				all = append(all, schedule{order, s.without(i)})
			}
		}
	}
	return all
}

func (s schedule) without(i int) []injection { return slices.Delete(slices.Clone(s.faults), i, i+1) }
