package contract_test

import (
	"cmp"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// A history is a few calls to one grain, and a fault. It is written as in
//
//	journal+unique crash@15 keyed:flaky:retry posted:erase
//
// which gives the kind, the fault and the milliseconds from the first call to it, and then the
// arrival, shape and optional filter of each call. The calls are named a, b, c and so on, and are
// a millisecond apart. In
//
//	state/limited down@20005 renewed:write plain:every20 plain@75000:cancel
//
// the kind has a setup, and the last call is 75,000 milliseconds later.
type history struct {
	kind  kind
	setup setup
	fault fault
	lead  int
	calls []call
}

// A kind is stored as a state or as a journal, and has an index that may be unique.
type kind string

var kinds = []kind{"state", "state+unique", "journal", "journal+unique"}

func (k kind) isJournal() bool { return strings.HasPrefix(string(k), "journal") }
func (k kind) isUnique() bool  { return strings.HasSuffix(string(k), "unique") }
func (k kind) name() string    { return strings.ReplaceAll(string(k), "+", "-") }

type fault string

const (
	healthy     fault = "healthy"
	crash       fault = "crash"       // the member is killed
	move        fault = "move"        // the member leaves
	lostLease   fault = "lostlease"   // the member is briefly disconnected, which cancels its handlers
	lapse       fault = "lapse"       // likewise, but so briefly that it keeps its activations
	lostReply   fault = "lostreply"   // replies are lost, and then the connection breaks
	cutOff      fault = "cutoff"      // likewise, and the retry takes longer than the kind retains keys
	down        fault = "down"        // saves fail without effect
	unconfirmed fault = "unconfirmed" // saves take effect, but their responses are lost
	straggler   fault = "straggler"   // the member is killed, and its saves arrive days later, after empty records are deleted
	unready     fault = "unready"     // the index is not ready
	poisoned    fault = "poisoned"    // the member is killed whenever a handler asks for it; only without a setup

	// In these, the grains begin with empty records, which are deleted whenever they are idle for a moment.
	pruned      fault = "pruned"      // nothing else happens
	prunedLease fault = "prunedlease" // as in lostlease

	// In these, another host joins, so that grains with a call in Await stay. The rest happens during their stays.
	handOver  fault = "handover"  // the member leaves
	handBack  fault = "handback"  // the other host leaves again
	stayCrash fault = "staycrash" // the member begins to leave, and is killed
	stayLapse fault = "staylapse" // its lease lapses
)

var faults = []fault{healthy, crash, move, lostLease, lapse, lostReply, cutOff, down, unconfirmed, straggler, unready,
	pruned, prunedLease, handOver, handBack, stayCrash, stayLapse}

func (f fault) hasStays() bool {
	return f == handOver || f == handBack || f == stayCrash || f == stayLapse
}
func (f fault) prunes() bool    { return f == pruned || f == prunedLease }
func (f fault) isPlanned() bool { return f == move || f == handOver || f == handBack }

// slowCalls are calls for which a grain stays.
var slowCalls = []call{{arrival: posted, shape: "awaitlong"}, {arrival: self, shape: "awaitlong"}, {arrival: scheduled, shape: "awaitlong"}}

type call struct {
	arrival arrival
	shape   string // a key of shapes
	filter  string // a key of filters, or empty
	offset  int    // in milliseconds
}

type arrival string

const (
	plain     arrival = "plain"     // a request, for which the cluster generates a key
	keyed     arrival = "keyed"     // a request with the caller's own key, which is repeated later
	doubled   arrival = "doubled"   // like keyed, and also repeated at once
	hasty     arrival = "hasty"     // like keyed, with a short deadline
	posted    arrival = "posted"    // by another grain
	overtaken arrival = "overtaken" // like posted, but the grain reads it before the notification that may carry it arrives
	self      arrival = "self"      // posted by the grain itself
	delayed   arrival = "delayed"   // posted by another grain, with a delay
	scheduled arrival = "scheduled" // once
	recurring arrival = "recurring" // scheduled, with two occurrences during the history
	renewed   arrival = "renewed"   // by the schedule that the history's handlers set and cancel; only as call a
)

var arrivals = []arrival{plain, keyed, doubled, hasty, posted, overtaken, self, delayed, scheduled, recurring}

func (a arrival) hasOwnKey() bool   { return a == keyed || a == doubled || a == hasty }
func (a arrival) isRequest() bool   { return a == plain || a.hasOwnKey() }
func (a arrival) isPosted() bool    { return a == posted || a == overtaken || a == self || a == delayed }
func (a arrival) isScheduled() bool { return a == scheduled || a == recurring }
func (a arrival) isErasable() bool  { return a == self || a == delayed || a.isScheduled() }

func callName(i int) string      { return string(rune('a' + i)) }
func callNumber(name string) int { return int(name[0] - 'a') }

func (h history) String() string {
	text := fmt.Sprintf("%s %s@%d", strings.TrimSuffix(fmt.Sprintf("%s/%s", h.kind, h.setup), "/"), h.fault, h.lead)
	for _, c := range h.calls {
		when := strings.TrimSuffix(fmt.Sprintf("%s@%d", c.arrival, c.offset), "@0")
		text += strings.TrimSuffix(fmt.Sprintf(" %s:%s:%s", when, c.shape, c.filter), ":")
	}
	return text
}

func parseHistory(t testing.TB, text string) (h history) {
	t.Helper()
	fields := strings.Fields(text)
	_, err := fmt.Sscan(strings.Replace(text, "@", " ", 1), &h.kind, &h.fault, &h.lead)
	k, s, _ := strings.Cut(string(h.kind), "/")
	h.kind, h.setup = kind(k), setup(s)
	for _, field := range fields[min(2, len(fields)):] {
		words := strings.Split(field+"::", ":")
		a, ms, _ := strings.Cut(words[0], "@")
		offset, invalid := strconv.Atoi(cmp.Or(ms, "0"))
		h.calls, err = append(h.calls, call{arrival(a), words[1], words[2], offset}), cmp.Or(err, invalid)
	}
	if err != nil || !h.isValid() {
		t.Fatalf("%q is not a valid history; see history_test.go for the notation", text)
	}
	return h
}

func (h history) isValid() bool {
	for i, c := range h.calls {
		s, known := shapes[c.shape]
		switch {
		case !known, !slices.Contains(arrivals, c.arrival) && (c.arrival != renewed || i > 0), c.filter != "" && filters[c.filter] == nil:
			return false
		case h.setup == impatient && (s.special || c.arrival == renewed), h.setup != impatient && s.neverSucceeds: // it would be retried for a week
			return false
		case s.needsUnique && !h.kind.isUnique():
			return false
		case s.neverSucceeds && c.arrival.isScheduled(), c.filter == "limit" && !c.arrival.isRequest(): // its retries are futile
			return false
		case h.fault == straggler && (s.neverSucceeds || c.arrival == recurring): // its identity never holds nothing
			return false
		case c.shape == "kill" && (h.fault != poisoned || c.arrival.isRequest()):
			return false
		case c.arrival == overtaken && slices.ContainsFunc(h.calls, func(c call) bool { return c.arrival == posted }): // they share a sender
			return false
		case h.fault == cutOff && c.arrival != plain: // the fault concerns generated keys
			return false
		}
	}
	knownFault := slices.Contains(faults, h.fault) || h.fault == poisoned && h.setup == ""
	return len(h.calls) > 0 && slices.Contains(kinds, h.kind) && knownFault && slices.Contains(setups, h.setup)
}

func (h history) hasFilter() bool {
	return slices.ContainsFunc(h.calls, func(c call) bool { return c.filter != "" })
}

// killer returns the number of the call that crashes its member, or -1.
func (h history) killer() int {
	return slices.IndexFunc(h.calls, func(c call) bool { return c.shape == "kill" })
}

// everyCall combines all arrivals, filters and shapes that are not special.
func everyCall() (calls []call) {
	for _, a := range arrivals {
		for _, shape := range slices.Sorted(maps.Keys(shapes)) {
			for _, filter := range append(slices.Sorted(maps.Keys(filters)), "") {
				if !shapes[shape].special {
					calls = append(calls, call{arrival: a, shape: shape, filter: filter})
				}
			}
		}
	}
	return calls
}

// leads put a fault before and after each of the first three saves takes effect.
var leads = []int{5, 15, 25, 35, 45, 55}

// singleCalls returns every call on its own with every fault, before and after its save takes effect.
// The seed selects the kinds, and those that are impatient.
func singleCalls(seed uint64) (histories []history) {
	random := rand.New(rand.NewPCG(seed, 1))
	for _, c := range everyCall() {
		for _, f := range faults {
			if f.hasStays() && shapes[c.shape].awaits == 0 {
				continue
			}
			for _, lead := range leads[:2] {
				for _, k := range random.Perm(len(kinds)) {
					h := history{kind: kinds[k], setup: impatient, fault: f, lead: lead, calls: []call{c}}
					if !shapes[c.shape].neverSucceeds {
						h.setup = h.sampledSetup(seed)
					}
					if h.isValid() {
						histories = append(histories, h)
						break
					}
				}
			}
		}
	}
	return histories
}

// sample returns n histories of up to four calls. Half of them run on members without filters, and about a quarter are impatient.
func sample(seed uint64, n int) (histories []history) {
	random, calls := rand.New(rand.NewPCG(seed, 0)), everyCall()
	for len(histories) < n {
		h := history{kind: pick(random, kinds), fault: pick(random, faults), calls: make([]call, 1+random.IntN(4))}
		h.lead = pick(random, leads[:min(2*len(h.calls), len(leads))])
		for i := range h.calls {
			h.calls[i] = pick(random, calls)
			if len(histories)%2 == 0 {
				h.calls[i].filter = ""
			}
			if i > 0 && random.IntN(3) == 0 { // calls that arrive the same way interact the most
				h.calls[i].arrival = h.calls[i-1].arrival
			}
		}
		if h.fault.hasStays() || h.fault.prunes() { // the other calls may come before, during or after a stay or a deletion
			for i := 1; i < len(h.calls); i++ {
				h.calls[i].offset = max(h.calls[i-1].offset, pick(random, []int{0, 400, 1000, 2000}))
			}
		}
		if h.fault.hasStays() {
			h.calls[0] = pick(random, slowCalls)
		}
		if h.setup = h.sampledSetup(seed); h.isValid() {
			histories = append(histories, h)
		}
	}
	return histories
}

// sampledSetup returns impatient, or else no setup. It depends only on what the histories of a lab have in common, so that a
// sample needs few labs. Successive seeds take the labs in turn.
func (h history) sampledSetup(seed uint64) setup {
	turn := seed + uint64(slices.Index(faults, h.fault))
	if h.hasFilter() {
		turn += 2
	}
	if turn%4 == 0 {
		return impatient
	}
	return ""
}

func pick[T any](random *rand.Rand, list []T) T { return list[random.IntN(len(list))] }
