package checker

import (
	"slices"
	"time"
)

// Tick is the duration of a [Cell].
const Tick = 250 * time.Millisecond

// A Report describes what a client observed between Since and Until.
type Report struct {
	Since       time.Time         `json:"since"`
	Until       time.Time         `json:"until"`
	Users       int               `json:"users"`   // number of users under load
	Unavailable int               `json:"unheard"` // number of users that are unavailable at Until
	Epoch       uint64            `json:"epoch"`   // epoch of the view at Until
	Members     []string          `json:"members"` // members of that view
	Homes       map[string]string `json:"homes"`   // maps each user to the member that last replied for it
	Cells       []Cell            `json:"cells"`   // in time order; empty cells are omitted
	Outages     []Outage          `json:"outages"`
	Violations  []Violation       `json:"breaches"`
	Views       []View            `json:"views"`
	Before      []string          `json:"before,omitempty"`   // members of the view that precedes Views
	Evictions   Evictions         `json:"evictions,omitzero"` // not limited to the time after Since
}

// A Cell holds the events of one [Tick].
type Cell struct {
	At          time.Time       `json:"at"`                // start of the tick
	Answers     map[string]int  `json:"answers,omitempty"` // number of replies per member
	Begun       map[string]Wave `json:"begun,omitempty"`   // new activations per member
	Counts      Counts          `json:"counts,omitzero"`
	Unavailable int             `json:"unheard,omitempty"` // peak number of unavailable users
}

// A Wave is a number of new activations, with the start times of the first and the last.
type Wave struct {
	N     int       `json:"n"`
	First time.Time `json:"first"`
	Last  time.Time `json:"last"`
}

// Counts holds the numbers of requests and writes by outcome.
type Counts struct {
	Answered    int `json:"answered,omitempty"`
	NotExecuted int `json:"notExecuted,omitempty"`
	Unknown     int `json:"unknown,omitempty"`  // requests with an unknown outcome
	Failed      int `json:"failed,omitempty"`   // the user replied with an error
	Recorded    int `json:"recorded,omitempty"` // acknowledged writes
	Visited     int `json:"visited,omitempty"`  // acknowledged visits that were persisted
	Refused     int `json:"refused,omitempty"`  // writes by replaced activations that the ledger rejected
}

func (c *Counts) add(d Counts) {
	c.Answered += d.Answered
	c.NotExecuted += d.NotExecuted
	c.Unknown += d.Unknown
	c.Failed += d.Failed
	c.Recorded += d.Recorded
	c.Visited += d.Visited
	c.Refused += d.Refused
}

// An Outage is a period in which a user was unavailable. It starts with the first request
// that failed or took longer than [Slow], and ends with the next reply.
type Outage struct {
	User string    `json:"user"`
	From time.Time `json:"from"`
	To   time.Time `json:"to,omitzero"` // zero if the outage is ongoing
}

// A View is a cluster view and the time at which the client received it.
type View struct {
	At      time.Time `json:"at"`
	Epoch   uint64    `json:"epoch"`
	Members []string  `json:"members"`
}

// A Kind identifies a guarantee that was violated.
type Kind string

// Violations that never occur in a cluster with the single-activation guarantee. The
// values appear in JSON reports and must not change.
const (
	// Overlap means that two activations of a user acted concurrently.
	Overlap Kind = "two at once"
	// Stale means that a reply came from an activation that had been replaced before the
	// request was sent. Its fencing token, if it has one, is older than a token seen
	// earlier.
	Stale Kind = "stale answer"
	// Lost means that a reply did not reflect a write that had been acknowledged before
	// the request was sent.
	Lost Kind = "lost write"
	// Forgotten means that a reply did not count a visit that had been acknowledged
	// before the request was sent.
	Forgotten Kind = "lost visit"
)

// A Violation is one occasion on which a guarantee did not hold.
type Violation struct {
	At     time.Time `json:"at"`
	Kind   Kind      `json:"kind"`
	User   string    `json:"user"`
	Member string    `json:"member"` // the member that should not have acted
	Text   string    `json:"text"`
}

// Shift adds d to every time in the report, to correct for clock skew.
func (r *Report) Shift(d time.Duration) {
	move := func(times ...*time.Time) {
		for _, t := range times {
			if !t.IsZero() {
				*t = t.Add(d)
			}
		}
	}
	move(&r.Since, &r.Until)
	for i := range r.Cells {
		c := &r.Cells[i]
		move(&c.At)
		for member, wave := range c.Begun {
			move(&wave.First, &wave.Last)
			c.Begun[member] = wave
		}
	}
	for i := range r.Outages {
		move(&r.Outages[i].From, &r.Outages[i].To)
	}
	for i := range r.Violations {
		move(&r.Violations[i].At)
	}
	for i := range r.Views {
		move(&r.Views[i].At)
	}
}

// Total returns the sum of the counts of all cells.
func (r *Report) Total() Counts {
	var sum Counts
	for _, c := range r.Cells {
		sum.add(c.Counts)
	}
	return sum
}

// Broken returns the number of violations of the given kind. For [Overlap], it counts
// each affected user once.
func (r *Report) Broken(kind Kind) int {
	n, users := 0, map[string]bool{}
	for _, b := range r.Violations {
		if b.Kind == kind {
			n++
			users[b.User] = true
		}
	}
	if kind == Overlap {
		return len(users)
	}
	return n
}

// On returns the number of users on each member, based on their latest replies.
func (r *Report) On() map[string]int {
	n := map[string]int{}
	for _, member := range r.Homes {
		n[member]++
	}
	return n
}

// OutageSummary summarizes outages by the number of affected users and the outages' durations.
type OutageSummary struct {
	Users   int
	Longest time.Duration
	Median  time.Duration
}

// OutageSummary summarizes the report's outages. It returns the zero value if there are none.
func (r *Report) OutageSummary() OutageSummary {
	users := map[string]bool{}
	var each []time.Duration
	for _, o := range r.Outages {
		users[o.User] = true
		each = append(each, r.end(o).Sub(o.From))
	}
	if len(each) == 0 {
		return OutageSummary{}
	}
	slices.Sort(each)
	return OutageSummary{Users: len(users), Longest: each[len(each)-1], Median: each[len(each)/2]}
}

// end returns the time at which o ended, or Until if o is ongoing.
func (r *Report) end(o Outage) time.Time {
	if o.To.IsZero() {
		return r.Until
	}
	return o.To
}

// A Gap is a period in which at least one user was unavailable.
type Gap struct {
	From, To time.Time
	Users    int
	Open     bool // the gap is ongoing, and To is the report's Until
}

// Gaps returns the periods in which some user was unavailable, in time order. Periods
// less than a [Tick] apart are merged.
func (r *Report) Gaps() []Gap {
	outages := slices.SortedFunc(slices.Values(r.Outages), func(a, b Outage) int { return a.From.Compare(b.From) })
	var all []Gap
	for i := 0; i < len(outages); {
		g, users := Gap{From: outages[i].From, To: r.end(outages[i])}, map[string]bool{}
		for ; i < len(outages) && outages[i].From.Before(g.To.Add(Tick)); i++ {
			users[outages[i].User] = true
			if to := r.end(outages[i]); to.After(g.To) {
				g.To = to
			}
			g.Open = g.Open || outages[i].To.IsZero()
		}
		g.Users = len(users)
		all = append(all, g)
	}
	return all
}
