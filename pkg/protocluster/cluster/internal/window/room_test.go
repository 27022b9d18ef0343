package window

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/protocluster/workshop/internal/soak"
)

// A crowd has several senders with one message each, which compete for a window that holds one message for each of two grains.
// A sender is a word: its grain, followed by "r" if it adds its message only after a save, or "c" if it may get an overdraft while it waits.
type crowd struct {
	sender    *Sender[string, int]
	words     []string
	states    []byte // for each sender
	overdrawn []bool
	waiters   []*Waiter[string]
	queue     []int // the senders that are waiting, in the order of their arrival
	strays    map[string]bool
	faults    int
	problem   string
}

const (
	absent   = '-'
	waiting  = 'w'
	reserved = 'r'
	done     = 'd'
)

func newCrowd(words string, faults int) *crowd {
	c := &crowd{sender: NewSender[string, int](Limits{Queue: 1000, Pool: 2000, Batch: 1000, Flight: 1000}),
		words: strings.Fields(words), strays: map[string]bool{}, faults: faults}
	n := len(c.words)
	c.states, c.overdrawn, c.waiters = slices.Repeat([]byte{absent}, n), make([]bool, n), make([]*Waiter[string], n)
	return c
}

func (c *crowd) claim(i int) Request[string] {
	return Request[string]{Grain: c.words[i][:1], To: Destination{Host: "A"}, Size: 1000, Overdraft: c.overdrawn[i]}
}

func (c *crowd) steps() (steps []step) {
	add := func(name string, do func()) { steps = append(steps, step{name, false, do}) }
	fault := func(name string, do func()) {
		if c.faults > 0 {
			steps = append(steps, step{name, true, do})
		}
	}
	for i, state := range c.states {
		switch state {
		case absent:
			add(fmt.Sprint("send ", i), func() { c.send(i) })
		case waiting:
			fault(fmt.Sprint("give up ", i), func() { c.giveUp(i) })
			if strings.HasSuffix(c.words[i][1:], "c") {
				add(fmt.Sprint("overdraw ", i), func() { c.overdraw(i) })
			}
		case reserved:
			add(fmt.Sprint("save ", i), func() { c.endReservation(i, true) })
			fault(fmt.Sprint("discard ", i), func() { c.endReservation(i, false) })
		}
	}

	add("confirm", func() { c.answer(nil) })
	fault("refuse", func() { c.answer(Ack{{Err: ErrFull}}) })
	for _, g := range slices.Sorted(maps.Keys(c.strays)) {
		add("route "+g, func() { c.route(g) })
		fault("fail "+g, func() { c.sender.MarkFailing(g) })
	}
	return steps
}

func (c *crowd) take(s step) {
	if s.fault {
		c.faults--
	}
	s.do()
	c.sender.Wake()
}

func (c *crowd) send(i int) {
	if c.sender.HasRoom(c.claim(i)) {
		c.enter(i)
		return
	}
	c.states[i], c.queue = waiting, append(c.queue, i)
	c.waiters[i] = &Waiter[string]{Request: c.claim(i), Admit: func() { c.enter(i) }}
	c.sender.Wait(c.waiters[i])
}

func (c *crowd) enter(i int) {
	claim := c.claim(i)
	if !c.sender.fits(claim) || c.states[i] != absent && c.states[i] != waiting {
		c.problem = fmt.Sprintf("sender %d was admitted without room, or twice", i)
	}
	for _, earlier := range c.queue {
		if earlier == i {
			break
		}
		if c.claim(earlier).Grain == claim.Grain && (c.waiters[i] == nil || c.waiters[i].key == c.waiters[earlier].key) {
			c.problem = fmt.Sprintf("sender %d has overtaken %d", i, earlier)
		}
	}

	c.queue = slices.DeleteFunc(c.queue, func(other int) bool { return other == i })
	c.addOrReserve(i)
}

func (c *crowd) addOrReserve(i int) {
	if strings.Contains(c.words[i][1:], "r") {
		c.states[i] = reserved
		return
	}
	c.states[i] = done
	c.sender.Add(c.claim(i), i)
}

func (c *crowd) overdraw(i int) {
	c.giveUp(i)
	c.sender.Wake()
	c.overdrawn[i] = true
	c.addOrReserve(i)
}

func (c *crowd) giveUp(i int) {
	if !c.sender.Cancel(c.waiters[i]) {
		c.problem = fmt.Sprintf("sender %d was forgotten", i)
	}
	c.states[i], c.queue = done, slices.DeleteFunc(c.queue, func(other int) bool { return other == i })
}

func (c *crowd) endReservation(i int, saved bool) {
	if saved {
		c.sender.Add(c.claim(i), i)
	}
	c.states[i] = done
}

func (c *crowd) answer(verdict Ack) {
	if b := c.sender.Next("A"); b != nil {
		for _, s := range c.sender.Confirm("A", b, verdict).Unrouted {
			c.strays[s.Grain] = true
		}
	}
}

func (c *crowd) route(g string) {
	delete(c.strays, g)
	c.sender.Route(g, "A")
}

func (c *crowd) check() {
	sizes := map[Destination]int{}
	for _, q := range c.sender.queues {
		sizes[q.pool.key] += min(q.size, 2*c.sender.limits.Queue)
	}
	for key, p := range c.sender.pools {
		if p.size != sizes[key] || p.size == 0 {
			c.problem = "a pool's size is not that of its queues"
		}
	}
	for _, i := range c.queue {
		if claim := c.claim(i); c.sender.queues[claim.Grain] == nil && c.sender.fits(claim) {
			c.problem = fmt.Sprintf("sender %d waits although it has room", i)
		}
	}
}

// finish checks that every sender gets room once the host takes all messages, and that nothing is left behind.
func (c *crowd) finish() {
	c.faults = 0
	for range 4 * len(c.words) {
		for _, s := range c.steps() {
			c.take(s)
		}
	}
	s := c.sender
	if len(c.queue)+len(s.waiting)+len(s.pools)+s.Len() > 0 {
		c.problem = "a sender is stuck, or room has leaked"
	}
}

func (c *crowd) fault() string { return c.problem }

func (c *crowd) String() string {
	var s strings.Builder
	fmt.Fprintf(&s, "%s %v %v %v %d", c.states, c.overdrawn, c.queue, c.strays, c.faults)
	for _, i := range c.queue {
		fmt.Fprint(&s, c.waiters[i].key, c.waiters[i].element.Prev() == nil)
	}
	for _, g := range slices.Sorted(maps.Keys(c.sender.queues)) {
		q := c.sender.queues[g]
		fmt.Fprint(&s, g, len(q.entries), q.full, q.credit, q.overdrafts, q.pool.key)
	}
	if l := c.sender.hosts["A"]; l != nil {
		for _, q := range l.ready {
			s.WriteString(q.grain)
		}
	}
	return s.String()
}

func TestRoom_AnOverfilledQueueLeavesRoomForOtherGrains(t *testing.T) {
	s := NewSender[string, int](Limits{Queue: 4, Pool: 64, Batch: 1, Flight: 1})
	request := func(grain string) Request[string] {
		return Request[string]{Grain: grain, To: Destination{Host: "A"}, Size: 1}
	}
	for i := range 150 { // each has found room before the first was saved
		s.Add(request("slow"), i)
	}
	s.Add(request("busy"), 0)

	for grain, want := range map[string]bool{"slow": false, "busy": true, "idle": true} {
		if got := s.HasRoom(request(grain)); got != want {
			t.Errorf("HasRoom(%s) = %v, want %v", grain, got, want)
		}
	}
}

func TestExplore_Waiters(t *testing.T) {
	crowds, faults := []string{"a ar ac", "a b x x"}, 1
	if soak.Long() || os.Getenv("EXPLORE") == "all" {
		crowds, faults = []string{"a a ar arc", "a b x xr yc", "ar ar a b x"}, 2
	}
	for _, words := range crowds {
		t.Run(words, func(t *testing.T) {
			explore(t, func() model { return newCrowd(words, faults) })
		})
	}
}
