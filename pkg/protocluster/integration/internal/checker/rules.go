package checker

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// stragglerWindow is how long a straggler may take to enter its handler after its process
// resumes. It allows for scheduling delays on a busy machine.
const stragglerWindow = 500 * time.Millisecond

// An evaluation holds the state of one call to [Recorder.Check].
type evaluation struct {
	Result

	pauses  map[string][]Pause
	workers int
	excused map[Pause]int // number of stragglers attributed to each pause
	known   map[straggler]bool
}

// straggler identifies an [Entry].
type straggler struct {
	activation string
	number     uint64
}

func (t *evaluation) find(r Rule, identity string, at time.Duration, format string, args ...any) {
	t.Violations = append(t.Violations, Violation{Rule: r, Identity: identity, At: at, Text: fmt.Sprintf(format, args...)})
}

// identity checks the activations of one identity.
func (t *evaluation) identity(all records) {
	var order []*record
	for _, a := range all {
		slices.SortFunc(a.entries, func(a, b Entry) int { return cmp.Compare(a.At, b.At) })
		t.alone(a)
	}
	for _, a := range all {
		if !t.superseded(a, all) {
			order = append(order, a)
		}
	}
	slices.SortFunc(order, func(a, b *record) int {
		return cmp.Or(cmp.Compare(a.first().At, b.first().At), a.Token.Compare(b.Token))
	})
	for i, later := range order {
		for _, earlier := range order[:i] {
			t.pair(earlier, later)
		}
	}
}

// first returns the activation's earliest known entry.
func (a *record) first() Entry { return a.entries[0] }

// done returns the time at which the handler of entry i returned, or the time of the
// entry if no exit was reported.
func (a *record) done(i int) time.Duration {
	return max(a.entries[i].At, a.exits[a.entries[i].Number])
}

// alone checks the rules that concern a single activation.
func (t *evaluation) alone(a *record) {
	t.Activations++
	t.Entries += len(a.entries)
	if a.other != nil {
		t.find(OneToken, a.Identity, a.first().At, "%v also reported token %s", a.Activation, *a.other)
	}
	for i, e := range a.entries[1:] {
		before := a.entries[i]
		if e.Number <= before.Number {
			t.find(OneAtATime, a.Identity, e.At, "%v received message %d after %d", a.Activation, e.Number, before.Number)
		}
		if exit, ok := a.exits[before.Number]; ok && exit > e.At {
			t.find(OneAtATime, a.Identity, e.At, "%v received message %d before it finished %d",
				a.Activation, e.Number, before.Number)
		}
	}
}

// pair checks the rules that concern two activations of one identity.
func (t *evaluation) pair(earlier, later *record) {
	began := later.first().At
	fenced := earlier.Token != Token{} || later.Token != Token{}
	if fenced && earlier.Token.Compare(later.Token) >= 0 {
		t.find(TokenOrder, later.Identity, began, "%v began after %v", later.Activation, earlier.Activation)
	}
	i, _ := slices.BinarySearchFunc(earlier.entries, began, func(e Entry, at time.Duration) int { return cmp.Compare(e.At, at) })
	for ; i < len(earlier.entries); i++ {
		e := earlier.entries[i]
		if i > 0 && t.straggles(earlier.done(i-1), e, began) {
			continue
		}
		t.find(Overlap, e.Identity, e.At, "message %d of %v, %v after %v had begun",
			e.Number, earlier.Activation, e.At-began, later.Activation)
	}
	if r := earlier.latest; r != nil && r.Sent > began {
		t.find(StaleReply, r.Identity, r.Received, "a request sent %v after %v began was answered by %v",
			r.Sent-began, later.Activation, earlier.Activation)
	}
}

// superseded reports whether a's only entry is its Started message, and that entry
// straggled behind the beginning of an activation with a higher token. Such an activation
// never served a request.
func (t *evaluation) superseded(a *record, all records) bool {
	if len(a.entries) > 1 || a.latest != nil {
		return false
	}
	for _, later := range all {
		if a.Token.Compare(later.Token) < 0 && later.first().At <= a.first().At && t.straggles(0, a.first(), later.first().At) {
			return true
		}
	}
	return false
}

// straggles reports whether the lease check for e may have happened before a later
// activation began, even though e's handler started afterward. That is possible if the
// process was paused in between and the activation had already finished its previous
// message. Each pause excuses at most one straggler per worker.
func (t *evaluation) straggles(before time.Duration, e Entry, began time.Duration) bool {
	name := straggler{e.Name, e.Number}
	if t.known[name] {
		return true
	}
	for _, p := range t.pauses[e.Process] {
		if before <= p.From && p.From <= began && p.To <= e.At && e.At <= p.To+stragglerWindow && t.excused[p] < t.workers {
			t.excused[p]++
			t.known[name] = true
			t.Stragglers = append(t.Stragglers, e)
			return true
		}
	}
	return false
}
