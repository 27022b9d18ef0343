package model_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// violations returns the invariants that j breaks, given the final marks of each identity.
func (w *workload) violations(j *job, marks map[cluster.Identity][]string) error {
	count := func(id cluster.Identity, suffix string) (n int) {
		for _, mark := range marks[id] {
			if mark == j.mark(suffix) {
				n++
			}
		}
		return n
	}
	var errs []error
	require := func(ok bool, invariant string) {
		if !ok {
			errs = append(errs, errors.New(invariant))
		}
	}
	o, first, last := w.options[j.to.Kind], count(j.to, "A"), count(j.to, "a")
	require(first <= 1 && last <= 1, "each step changes the state at most once")
	require(j.link == "" || first >= last, "a step is saved only if the step before it is")
	switch begun, done := count(j.peer, "P"), count(j.peer, "p"); {
	case j.peerLink == "" && j.peerEnd == final:
		require(done == 0, "a final error discards the changes of a posted message")
	case j.peerLink == "":
		require(done == last && !j.parked, "a posted message changes the state exactly once")
	default:
		require(begun == last && done <= last, "each step of a posted message changes the state at most once, and the first exactly once")
		require(done == last || j.parked || j.peerEnd == final, "an unfinished posted message is parked")
	}
	require(count(j.to, "r") == last, "a reminder that was saved changes the state exactly once")
	require(len(j.serials) <= 1 || !o.dedupe || j.arrival == oneWay || j.end == reject, "a keyed request makes its nested call once")
	require(j.runs <= 1 || j.arrival != oneWay, "a one-way message is never run again")
	require(j.runs <= 1 || o.dedupe || o.pure || j.end == reject, "a request without a key is run again only if it had no effect")

	state := string((&Ledger{Marks: marks[j.to]}).answer())
	var stored answer
	for _, a := range j.answers {
		switch {
		case a == ordinaryError:
			require(last == 0, "an error discards the changes")
		case a.isPlain():
			seen := strings.TrimSuffix(string(a), ")")
			require(strings.HasPrefix(state, seen) && strings.HasSuffix(seen, j.mark("a")), "a reply shows the saved state after its step")
		case len(j.answers) == 1 && a == notDelivered:
			require(first+last == 0, "a request that was not delivered has changed nothing")
		case len(j.answers) == 1 && a == panicError:
			require(last == 0, "a panic discards the changes")
		default:
			require(a == unknown || a == notDelivered || a == panicError, "the answer is one that the contract lists")
		}
		if a.isPlain() {
			require(stored == "" || a == stored, "all repeats receive the same answer")
			stored = a
		}
	}
	if len(j.answers) > 1 {
		require(j.answers[len(j.answers)-1] == stored || stored == "" && last == 0, "a repeat receives the answer that was saved with the last step")
	}
	return errors.Join(errs...)
}

// overtakes returns a job whose posted message changed the state before an earlier one between the same
// identities, or nil.
func (w *workload) overtakes(marks map[cluster.Identity][]string) *job {
	for _, from := range w.ids {
		done := make(map[cluster.Identity]int) // the position of the latest message in each peer's marks
		for _, mark := range marks[from] {
			n, err := strconv.Atoi(strings.TrimSuffix(mark, "a"))
			if err != nil {
				continue
			}
			j := w.jobs[n]
			if at := slices.IndexFunc(marks[j.peer], func(m string) bool { return strings.EqualFold(m, j.mark("p")) }); at >= done[j.peer] {
				done[j.peer] = at
			} else if at >= 0 {
				return j
			}
		}
	}
	return nil
}
