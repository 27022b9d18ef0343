package semaphore

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/soak"
)

// This file enumerates the short histories of two members and one stored semaphore. A message stays in the network forever, so it may
// arrive late, repeatedly or never. A write whose outcome is unknown is one whose reply never arrives.
//
// View 1 has member a, view 2 adds b, and view 3 lacks a, which has crashed. A write may use any view that has existed.

// A bug is a mistake that the enumeration must find.
type bug string

const (
	ignoresSerials   bug = "applies an update that is out of date"
	omitsClaims      bug = "reports no place for an unsettled claim"
	ignoresEpochs    bug = "frees a member that has only just joined"
	freesOnSilence   bug = "frees a member that is silent"
	runsWhenUnsure   bug = "runs a call after a write with an unknown outcome"
	usesOldGrants    bug = "uses the grant of an abandoned claim"
	writesBlindly    bug = "writes without comparing versions"
	refundsUsedStart bug = "takes back a start that has been used"
)

type rules struct {
	limit   Limit
	keys    []string // the groups that may be claimed
	updates int      // the most that the members send in all
	bug     bug
}

type member struct {
	count   MemberCount
	running PermitCounts
}

type reply struct {
	member int
	serial uint64
	ok     bool
}

type history struct {
	sem, previous State // previous is kept only for writesBlindly
	members       [2]member
	updates       []Update
	replies       []reply
	epoch         uint64
	starts        int
	steps         []string
}

func nameOf(member int) string { return string(rune('a' + member)) }

func inView(epoch uint64) func(string) bool {
	return func(name string) bool { return name == "a" && epoch < 3 || name == "b" && epoch > 1 }
}

func (h *history) key() string {
	return fmt.Sprint(h.sem, h.previous, h.members, h.updates, h.replies, h.epoch, h.starts)
}

// then returns a copy of h after a step.
func (h *history) then(step string, change func(h *history)) *history {
	next := *h
	next.sem, next.updates, next.replies = h.sem.Clone(), slices.Clone(h.updates), slices.Clone(h.replies)
	for i, m := range h.members {
		next.members[i].count.held, next.members[i].running = maps.Clone(m.count.held), maps.Clone(m.running)
	}
	next.steps = append(slices.Clip(h.steps), step)
	change(&next)
	return &next
}

func (r rules) complete(h *history, i int, u Update) Update {
	u.Member, u.Epoch, u.Limit = nameOf(i), h.epoch, r.limit
	if r.bug == omitsClaims {
		u.Permits = maps.Clone(h.members[i].count.held)
	}
	if r.bug == refundsUsedStart {
		u.LastUsedSerial = 0
	}
	return u
}

// send adds an update, in an order that doesn't depend on which member has acted first.
func (r rules) send(h *history, i int, u Update) {
	h.updates = append(h.updates, r.complete(h, i, u))
	slices.SortStableFunc(h.updates, func(a, b Update) int { return int(a.Member[0]) - int(b.Member[0]) })
}

func (r rules) settle(h *history, i int, serial uint64, grants []Grant) {
	m := &h.members[i]
	if claims := m.count.OpenClaims(); m.count.ApplyGrants(serial, grants) && grants[0].OK {
		m.running.Add(claims[0].GroupKey, 1)
		h.starts++
	}
}

// memberSteps returns the histories in which member i has taken one more step.
func (r rules) memberSteps(h *history, i int) (next []*history) {
	m, add := h.members[i], func(step string, change func(*history)) { next = append(next, h.then(nameOf(i)+" "+step, change)) }
	if len(h.updates) < r.updates {
		for _, key := range r.keys {
			add("claims "+key, func(h *history) { r.send(h, i, h.members[i].count.Claim([]Claim{{GroupKey: key, Offered: true}})) })
		}
		add("reports", func(h *history) { r.send(h, i, h.members[i].count.Report()) })
	}
	for key := range m.running {
		add("ends "+key, func(h *history) {
			h.members[i].running.Add(key, -1)
			h.members[i].count.Free(key)
		})
	}
	if m.count.openSerial == 0 {
		return next
	}
	var unknown []Grant
	if r.bug == runsWhenUnsure {
		unknown = []Grant{{OK: true}}
	}
	add("gives up", func(h *history) { r.settle(h, i, m.count.openSerial, unknown) })
	for _, got := range h.replies {
		if r.bug == usesOldGrants {
			got.serial = m.count.openSerial
		}
		if got.member == i {
			add(fmt.Sprint("receives ", got), func(h *history) { r.settle(h, i, got.serial, []Grant{{OK: got.ok}}) })
		}
	}
	return next
}

// write applies u as a semaphore writer with the given view does. Unless always is set, it stores only a semaphore that needs it.
func (r rules) write(h *history, u Update, epoch uint64, always bool) {
	next, sent := h.sem.Clone(), u.Serial
	switch r.bug { //nolint:exhaustive // the others are the members'
	case writesBlindly:
		next, h.previous = h.previous.Clone(), h.sem
	case ignoresSerials:
		u.Serial = max(u.Serial, min(next.Members[u.Member].Serial+1, uint64(r.updates)))
	case ignoresEpochs:
		next.FreeDeparted(math.MaxUint64, inView(epoch))
	case freesOnSilence:
		next.FreeDeparted(math.MaxUint64, func(name string) bool { return name == u.Member })
	}
	departed := next.FreeDeparted(epoch, inView(epoch))
	grants, changed := next.Apply(u, time.Unix(1e9, 0))
	if changed || departed || always {
		h.sem = next
	}
	if len(grants) == 0 {
		return
	}
	if got := (reply{int(u.Member[0] - 'a'), sent, grants[0].OK}); !slices.Contains(h.replies, got) {
		h.replies = append(h.replies, got)
		slices.SortFunc(h.replies, func(a, b reply) int { return slices.Compare([]byte(fmt.Sprint(a)), []byte(fmt.Sprint(b))) })
	}
}

func (r rules) steps(h *history) (next []*history) {
	for i := range h.members {
		if inView(h.epoch)(nameOf(i)) {
			next = append(next, r.memberSteps(h, i)...)
		}
	}
	if h.epoch < 3 {
		next = append(next, h.then("the view changes", func(h *history) {
			if h.epoch++; h.epoch == 3 {
				h.members[0] = member{running: PermitCounts{}}
			}
		}))
	}
	for _, u := range h.updates {
		for _, epoch := range slices.Compact([]uint64{1, h.epoch}) {
			for _, always := range []bool{false, true} {
				next = append(next, h.then(fmt.Sprint("view ", epoch, " writes ", u.Member, u.Serial), func(h *history) { r.write(h, u, epoch, always) }))
			}
		}
	}
	return next
}

// violation returns the rule that h breaks, or "".
func (r rules) violation(h *history) string {
	running, byKey := 0, make(PermitCounts)
	for _, m := range h.members {
		for key, n := range m.running {
			running += n
			if byKey.Add(key, n); r.limit.PerGroup > 0 && byKey[key] > r.limit.PerGroup {
				return "a group's limit is exceeded"
			}
		}
	}
	switch {
	case running > r.limit.Permits():
		return "the limit is exceeded"
	case r.limit.PerSecond > 0 && h.starts > 1: // no time passes
		return "the rate is exceeded"
	}
	settled := h.then("", func(h *history) {
		for i := range h.members {
			if count := &h.members[i].count; inView(h.epoch)(nameOf(i)) {
				count.ApplyGrants(count.openSerial, nil)
				rules{limit: r.limit}.write(h, r.complete(h, i, count.Report()), h.epoch, false)
			}
		}
	})
	if held, _ := settled.sem.Usage(); r.bug == "" && held != running {
		return "one report of each member leaves the ledger wrong"
	}
	return ""
}

// explore returns the number of states, and the shortest history that breaks a rule, if there is one.
func (r rules) explore() (states int, broken []string) {
	queue := []*history{{epoch: 1, members: [2]member{{running: PermitCounts{}}, {running: PermitCounts{}}}}}
	seen := map[string]bool{queue[0].key(): true}
	for ; len(queue) > 0; queue = queue[1:] {
		if v := r.violation(queue[0]); v != "" {
			return len(seen), append(queue[0].steps, v)
		}
		for _, h := range r.steps(queue[0]) {
			if key := h.key(); !seen[key] {
				seen[key], queue = true, append(queue, h)
			}
		}
		queue[0] = nil
	}
	return len(seen), nil
}

func TestSemaphore_EveryShortHistoryKeepsTheLimit_Soak(t *testing.T) {
	updates := 4
	if !soak.Long() {
		updates = 3
	}
	for name, r := range map[string]rules{
		"in progress": {limit: Limit{InProgress: 1}, keys: []string{""}, updates: updates},
		"rate":        {limit: Limit{PerSecond: 0.001}, keys: []string{""}, updates: updates},
		"groups":      {limit: Limit{InProgress: 2, PerGroup: 1}, keys: []string{"x", "y"}, updates: updates - 1},
	} {
		t.Run(name, func(t *testing.T) {
			states, broken := r.explore()
			require.Empty(t, broken)
			t.Log(states, "states")
		})
	}
}

func TestSemaphore_TheHistoriesRevealPlantedBugs(t *testing.T) {
	if !soak.Long() {
		t.Skip("repeats the search for each bug")
	}
	for _, b := range []bug{ignoresSerials, omitsClaims, ignoresEpochs, freesOnSilence, runsWhenUnsure, usesOldGrants, writesBlindly, refundsUsedStart} {
		t.Run(string(b), func(t *testing.T) {
			r := rules{limit: Limit{InProgress: 1}, keys: []string{""}, updates: 3, bug: b}
			if b == refundsUsedStart {
				r.limit = Limit{PerSecond: 0.001}
			}
			_, broken := r.explore()
			assert.NotEmpty(t, broken)
			t.Log(broken)
		})
	}
}
