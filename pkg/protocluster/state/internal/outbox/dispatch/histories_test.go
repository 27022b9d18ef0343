package dispatch_test

import (
	"cmp"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/quick"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/dispatch"
)

// A history is a world whose rules are checked at every start and every wait.
type history struct {
	*world

	troubled   map[string]time.Time // when each receiver last could not take a call, or had a brief attempt interrupted
	overlapped time.Time            // when an attempt last began without the lane
	stalled    time.Time            // since when a call could have started, or zero
	broken     string               // the first rule that was broken
}

// recovery is how long a receiver that was in trouble may be passed over.
const recovery = 30 * time.Second

var events = []struct {
	name string
	do   func(h *history)
}{
	{"wait", func(h *history) { h.run(3 * time.Second) }},
	{"post", func(h *history) { h.post("d") }},
	{"finish", func(h *history) {
		if len(h.running) > 0 {
			h.end(0, false)
		}
	}},
	{"interrupt", func(h *history) {
		if len(h.running) == 0 {
			return
		}
		if a := h.running[0]; h.now.Sub(a.began) < 8*time.Second {
			h.troubled[a.Receiver] = h.now
		}
		h.end(0, true)
	}},
	{"cancel", func(h *history) {
		if len(h.queue) > 0 {
			h.queue = h.queue[1:] // if it is running, it continues
		}
	}},
	{"busy", func(h *history) { h.receiver("a").busy = !h.receiver("a").busy; h.troubled["a"] = h.now; h.handle("a") }},
	{"down", func(h *history) { h.receiver("b").down = !h.receiver("b").down; h.troubled["b"] = h.now }},
	{"pause", func(h *history) { h.paused = !h.paused }},
	{"lead", func(h *history) { h.lead() }},
	{"overlap", func(h *history) { // a leader of release v0.6.0 starts the last call
		if len(h.queue) > 0 && h.attemptAt(h.queue[len(h.queue)-1].ID) < 0 && !h.receiver(h.queue[len(h.queue)-1].Receiver).busy {
			h.overlapped = h.now
			h.send(letter{Offer: dispatch.Offer{Call: h.queue[len(h.queue)-1]}})
		}
	}},
}

func (h *history) fail(format string, args ...any) {
	h.broken = cmp.Or(h.broken, fmt.Sprintf(format, args...))
}

func (h *history) most() int { return cmp.Or(h.limit.InProgress, 2000) }

// firstReady returns the first call that could start, or "".
func (h *history) firstReady() string {
	for _, c := range h.queue {
		r := h.receiver(c.Receiver)
		if r.busy || r.down {
			h.troubled[c.Receiver] = h.now
		}
		if h.attemptAt(c.ID) < 0 && h.now.Sub(h.troubled[c.Receiver]) > recovery {
			return c.ID
		}
	}
	return ""
}

// lastStart returns when a lane last started a call.
func (h *history) lastStart() time.Time {
	for _, a := range slices.Backward(h.starts) {
		if a.from != nil {
			return a.began
		}
	}
	return time.Time{}
}

func (h *history) checkStart(o dispatch.Offer) {
	h.stalled = time.Time{}
	if o.Ticket == (dispatch.Ticket{}) {
		return
	}
	if len(h.running) >= h.most() && h.now.Sub(h.overlapped) > 30*time.Second {
		h.fail("%s exceeds the limit", o.ID)
	}
	if gap := h.now.Sub(h.lastStart()); gap < h.limit.Interval()-1500*time.Millisecond { // a busy receiver may begin that late
		h.fail("%s starts %v after the last call", o.ID, gap)
	}
	late := h.now.Sub(h.troubled[o.Receiver]) <= recovery // its offer may have been made earlier
	if first := h.firstReady(); first != "" && h.place(first) < h.place(o.ID) && !late && h.overlapped.IsZero() {
		h.fail("%s overtakes %s", o.ID, first)
	}
}

func (h *history) checkWait(until time.Time) {
	if len(h.running) > h.most() && until.Sub(h.overlapped) > 30*time.Second {
		h.fail("%d calls are still running", len(h.running))
	}
	allowed := h.lastStart().Add(h.limit.Interval())
	for _, a := range slices.Backward(h.starts) { // a lane counts the starts of another leader once it finds them
		if a.from != nil {
			break
		}
		allowed = slices.MaxFunc([]time.Time{allowed, h.overlapped.Add(h.limit.Interval())}, time.Time.Compare).Add(h.limit.Interval())
	}
	if h.paused || len(h.running) >= h.most() || h.firstReady() == "" || until.Before(allowed) {
		h.stalled = time.Time{}
		return
	}
	if h.stalled.IsZero() {
		h.stalled = slices.MaxFunc([]time.Time{h.now, allowed}, time.Time.Compare)
	}
	if until.Sub(h.stalled) > 2*time.Second {
		h.fail("%s has not started within two seconds", h.firstReady())
	}
}

// replay returns the first rule that the events with the given numbers break, or "".
func replay(limit dispatch.Limit, numbers []int) string {
	h := &history{world: newWorld(limit), troubled: make(map[string]time.Time)}
	h.onStart, h.onWait = h.checkStart, h.checkWait
	for _, receiver := range []string{"a", "a", "b", "a", "c"} {
		h.post(receiver)
	}
	for _, n := range numbers {
		events[n].do(h)
		h.stalled = time.Time{}
		h.run(700 * time.Millisecond)
	}
	h.run(35 * time.Second)
	if h.receiver("a").busy || h.receiver("b").down {
		h.troubled["a"], h.troubled["b"] = h.now, h.now
	}
	h.paused, h.receiver("a").busy, h.receiver("b").down, h.takes = false, false, false, time.Second
	h.handle("a")
	for deadline := h.now.Add(2 * time.Minute); len(h.queue) > 0 && h.now.Before(deadline); {
		h.run(5 * time.Second)
	}
	if len(h.queue) > 0 || h.released > 0 {
		h.fail("%d calls are left, and %d have lost their places", len(h.queue), h.released)
	}
	return h.broken
}

func enumerate(t *testing.T, length int) {
	t.Helper()
	for _, limit := range []dispatch.Limit{{InProgress: 1}, {InProgress: 2}, {PerSecond: 0.2}, {InProgress: 2, PerSecond: 2}} {
		for numbers := make([]int, length); ; {
			if broken := replay(limit, numbers); broken != "" {
				var names []string
				for _, n := range numbers {
					names = append(names, events[n].name)
				}
				require.Failf(t, "a rule is broken", "with %+v and %v, %s", limit, names, broken)
			}
			i := slices.IndexFunc(numbers, func(n int) bool { return n < len(events)-1 })
			if i < 0 {
				break
			}
			clear(numbers[:i])
			numbers[i]++
		}
	}
}

func TestLane_KeepsItsRulesInEveryShortHistory(t *testing.T) { enumerate(t, 3) }

func TestLane_KeepsItsRulesInEveryLongerHistory(t *testing.T) {
	quick.Skip(t, "enumerates 40,000 histories")
	enumerate(t, 4)
}
