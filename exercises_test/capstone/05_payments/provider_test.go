package payments_test

import (
	"cmp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/chapters/capstone/crowd"
	"github.com/protocluster/workshop/exercises_test/capstone/internal/stage"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// This file draws conclusions from what the provider was asked, so that a lesson rests on evidence.

// charges returns the number of attempts that took money.
func charges(attempts []stage.Attempt) (n int) {
	for _, a := range attempts {
		if a.Took() {
			n++
		}
	}
	return n
}

// taken lists the amounts that the attempts took.
func taken(attempts []stage.Attempt) string {
	var amounts []string
	for _, a := range attempts {
		if a.Took() {
			amounts = append(amounts, crowd.Dollars(a.Cents))
		}
	}
	return cmp.Or(strings.Join(amounts, " and then "), "nothing")
}

// keyAdvice explains why the provider took money twice for one purchase.
func keyAdvice(attempts []stage.Attempt) string {
	if slices.ContainsFunc(attempts, func(a stage.Attempt) bool { return a.Key == "" }) {
		return "The charges had no key. How can the provider recognize a repeat?"
	}
	return "The charges had different keys, so the provider saw two purchases. What is the same in every attempt?"
}

// reusesKey reports whether one of the attempts has a key that the provider has seen before. Call it
// only if no attempt was interrupted, so that none is a retry.
func reusesKey(attempts []stage.Attempt) bool {
	return slices.ContainsFunc(attempts, func(a stage.Attempt) bool { return a.First != nil })
}

// backsOff reports whether the last pause between the attempts was much longer than the first.
func backsOff(attempts []stage.Attempt) bool {
	n := len(attempts)
	return n > 3 && attempts[n-1].At.Sub(attempts[n-2].At) > 4*attempts[1].At.Sub(attempts[0].At)
}

// because returns an explanation that is the same for every outcome.
func because(f story.Failure) func(stage.Outcome) story.Failure {
	return func(stage.Outcome) story.Failure { return f }
}
