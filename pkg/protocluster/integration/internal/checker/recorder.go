package checker

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"
)

// Rule names an invariant.
type Rule string

// The rules that a [Recorder] checks. Package integration documents each of them.
const (
	Overlap           Rule = "overlap"     // a message was dispatched after a later activation began
	TokenOrder        Rule = "token order" // a later activation does not have a higher token
	OneToken          Rule = "one token"   // an activation has more than one token
	OneAtATime        Rule = "one at a time"
	StaleReply        Rule = "stale reply"        // a reply to a request sent after a later activation began
	UnknownActivation Rule = "unknown activation" // a reply from an activation with no entries
)

// A Violation describes one breach of a rule.
type Violation struct {
	Rule     Rule
	Identity string
	At       time.Duration // time of the offending event
	Text     string
}

func (v Violation) String() string {
	return fmt.Sprintf("%s of %s at %v: %s", v.Rule, v.Identity, v.At, v.Text)
}

// Result holds the findings of a [Recorder].
type Result struct {
	Violations []Violation // in chronological order
	// Stragglers are entries that occurred after a later activation began but are not
	// violations, because their process was paused between the lease check and the
	// handler.
	Stragglers []Entry

	Identities, Activations, Entries, Replies int
}

// A Recorder collects reports, in any order, and checks them. It is safe for concurrent
// use.
type Recorder struct {
	workers int

	mu         sync.Mutex
	identities map[string]records // guarded by mu
	pauses     map[string][]Pause
	unmatched  []Reply // replies from activations that have not reported yet
	replies    int
}

// records holds the activations of one identity, keyed by name.
type records map[string]*record

// A record holds the reports about one activation.
type record struct {
	Activation

	entries []Entry
	exits   map[uint64]time.Duration // keyed by entry number
	other   *Token                   // a second token, if the activation reported one
	latest  *Reply                   // the accepted reply to the most recent request
}

// NewRecorder returns an empty Recorder. workers is the number of messages that a process
// can handle concurrently, and therefore the number of stragglers that each [Pause]
// excuses.
func NewRecorder(workers int) *Recorder {
	return &Recorder{workers: workers, identities: make(map[string]records), pauses: make(map[string][]Pause)}
}

// Enter records the start of a handler.
func (l *Recorder) Enter(e Entry) {
	l.mu.Lock()
	defer l.mu.Unlock()
	a := l.record(e.Activation)
	a.entries = append(a.entries, e)
	if e.Token != a.Token {
		a.other = &e.Token
	}
}

// Exit records the end of a handler. Its entry must already be recorded.
func (l *Recorder) Exit(e Exit) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if a := l.identities[e.Identity][e.Name]; a != nil {
		a.exits[e.Number] = e.At
	}
}

// Accept records a reply that a client accepted.
func (l *Recorder) Accept(r Reply) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.replies++
	l.credit(r)
}

// credit attributes a reply to its activation, or sets it aside if the activation has not
// reported yet. The caller must hold l.mu.
func (l *Recorder) credit(r Reply) {
	a := l.identities[r.Identity][r.Name]
	switch {
	case a == nil:
		l.unmatched = append(l.unmatched, r)
	case r.Token != a.Token:
		a.other = &r.Token
	case a.latest == nil || a.latest.Sent < r.Sent:
		a.latest = &r
	}
}

// Paused records that a process was paused.
func (l *Recorder) Paused(p Pause) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.pauses[p.Process] = append(l.pauses[p.Process], p)
}

// record returns the record of a, creating it if necessary. The caller must hold l.mu.
func (l *Recorder) record(a Activation) *record {
	all := l.identities[a.Identity]
	if all == nil {
		all = make(records)
		l.identities[a.Identity] = all
	}
	if all[a.Name] == nil {
		all[a.Name] = &record{Activation: a, exits: make(map[uint64]time.Duration)}
	}
	return all[a.Name]
}

// Check checks all reports recorded so far.
func (l *Recorder) Check() Result {
	l.mu.Lock()
	defer l.mu.Unlock()
	early := l.unmatched
	l.unmatched = nil
	for _, r := range early {
		l.credit(r) // its activation may have reported in the meantime
	}
	t := evaluation{pauses: l.pauses, workers: l.workers, excused: make(map[Pause]int), known: make(map[straggler]bool)}
	t.Identities, t.Replies = len(l.identities), l.replies
	for _, name := range slices.Sorted(maps.Keys(l.identities)) {
		t.identity(l.identities[name])
	}
	for _, r := range l.unmatched {
		t.find(UnknownActivation, r.Identity, r.Received, "reply from %v, which reported no messages", r.Activation)
	}
	slices.SortStableFunc(t.Violations, func(a, b Violation) int { return cmp.Compare(a.At, b.At) })
	return t.Result
}
