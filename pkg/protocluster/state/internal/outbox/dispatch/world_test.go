package dispatch_test

import (
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/outbox/dispatch"
)

// A world is a store, two members and their receivers around a real lane and real gates. Messages take no time.
type world struct {
	limit dispatch.Limit
	takes time.Duration // each attempt; zero if it lasts until finish is called

	now      time.Time
	lanes    uint64
	changed  time.Time // when the members did
	lane     *dispatch.Lane
	gates    [2]dispatch.Gate
	paused   bool
	cut      bool          // the lane cannot reach member 1
	blocking bool          // an attempt blocks its receiver
	latency  time.Duration // before each action
	silent   bool          // member 1 doesn't answer roll calls, and its receivers don't say that a call stays, as in release v0.6.0

	queue     []dispatch.Call
	posted    int
	receivers map[string]*receiver
	running   []attempt // oldest first
	open      map[string]bool
	answers   []answer

	starts   []attempt
	rows     int // that reads have returned
	released int
	onStart  func(dispatch.Offer)
	onWait   func(until time.Time)
}

type receiver struct {
	busy, down bool
	mailbox    []letter
}

// A letter is an offer, and the lane that waits for its answer.
type letter struct {
	dispatch.Offer

	from *dispatch.Lane
}

type attempt struct {
	letter

	began time.Time
}

type answer struct {
	letter
	dispatch.Answer
}

func newWorld(limit dispatch.Limit) *world {
	w := &world{limit: limit, now: time.Unix(1e9, 0), receivers: make(map[string]*receiver)}
	w.lane = dispatch.NewLane(limit, 1, time.Time{})
	w.lead()
	return w
}

// lead replaces the lane with that of another leader.
func (w *world) lead() {
	w.lanes++
	w.lane, w.open = dispatch.NewLane(w.limit, ^w.lanes, w.lane.LastStart()), make(map[string]bool)
}

func (w *world) receiver(name string) *receiver {
	if w.receivers[name] == nil {
		w.receivers[name] = new(receiver)
	}
	return w.receivers[name]
}

func memberOf(receiver string) int { return int(receiver[len(receiver)-1]) % 2 }

func (w *world) post(receiver string) {
	w.posted++
	w.queue = append(w.queue, dispatch.Call{ID: receiver + "." + strconv.Itoa(w.posted), Receiver: receiver, Queued: w.now, Wake: w.now})
}

func (w *world) place(id string) int {
	return slices.IndexFunc(w.queue, func(c dispatch.Call) bool { return c.ID == id })
}

func (w *world) dequeue(id string) {
	if i := w.place(id); i >= 0 {
		w.queue = slices.Delete(w.queue, i, i+1)
	}
}

func (w *world) attemptAt(id string) int {
	return slices.IndexFunc(w.running, func(a attempt) bool { return a.ID == id })
}

// end ends an attempt. Unless it is interrupted, its call leaves the queue.
func (w *world) end(i int, interrupted bool) {
	a := w.running[i]
	w.running = slices.Delete(w.running, i, i+1)
	w.gates[memberOf(a.Receiver)].End(a.ID)
	if !interrupted {
		w.dequeue(a.ID)
	}
	w.answer(a.letter, dispatch.Answer{Stays: interrupted})
	w.handle(a.Receiver)
}

func (w *world) answer(l letter, a dispatch.Answer) {
	if w.silent && memberOf(l.Receiver) == 1 {
		a = dispatch.Answer{}
	}
	if !w.cut || memberOf(l.Receiver) == 0 {
		w.answers = append(w.answers, answer{l, a})
	}
}

// handle lets a receiver handle its mailbox, unless it is busy.
func (w *world) handle(name string) {
	r := w.receiver(name)
	free := func() bool {
		return !r.busy && (!w.blocking || !slices.ContainsFunc(w.running, func(a attempt) bool { return a.Receiver == name }))
	}
	for ; free() && len(r.mailbox) > 0; r.mailbox = r.mailbox[1:] {
		switch l := r.mailbox[0]; {
		case w.attemptAt(l.ID) >= 0:
			w.running[w.attemptAt(l.ID)].letter = l
		case r.down:
			w.answer(l, dispatch.Answer{Unused: true, Stays: true})
		case w.place(l.ID) < 0:
			w.answer(l, dispatch.Answer{Unused: true})
		case w.paused || !w.gates[memberOf(name)].Admit(l.Offer, w.now):
			w.answer(l, dispatch.Answer{Unused: true, Stays: true})
		default:
			if w.onStart != nil {
				w.onStart(l.Offer)
			}
			if !w.blocking {
				w.gates[memberOf(name)].Await()
			}
			w.running, w.starts = append(w.running, attempt{l, w.now}), append(w.starts, attempt{l, w.now})
		}
	}
}

func (w *world) send(l letter) {
	if w.cut && memberOf(l.Receiver) == 1 {
		return
	}
	r := w.receiver(l.Receiver)
	r.mailbox = append(r.mailbox, l)
	w.handle(l.Receiver)
}

// run lets d pass.
func (w *world) run(d time.Duration) {
	for end, actions := w.now.Add(d), 0; ; actions++ {
		if actions > 1_000_000 {
			panic("the lane never waits")
		}
		for w.takes > 0 && len(w.running) > 0 && !w.now.Before(w.running[0].began.Add(w.takes)) {
			w.end(0, false)
		}
		for ; len(w.answers) > 0; w.answers = w.answers[1:] {
			if a := w.answers[0]; a.from == w.lane {
				delete(w.open, a.ID)
				w.lane.Answered(w.now, a.ID, a.Answer)
			}
		}
		if w.now = w.now.Add(w.latency); w.latency > 0 && w.now.After(end) {
			return
		}
		until := w.act(w.lane.Next(w.now, w.changed, w.paused))
		if until.IsZero() {
			continue
		}
		if !w.now.Before(end) {
			return
		}
		if w.takes > 0 && len(w.running) > 0 {
			until = slices.MinFunc([]time.Time{until, w.running[0].began.Add(w.takes)}, time.Time.Compare)
		}
		until = slices.MinFunc([]time.Time{until, end}, time.Time.Compare)
		if w.onWait != nil {
			w.onWait(until)
		}
		w.now, actions = until, 0
	}
}

// act carries out an action. If that is to wait, it returns until when.
func (w *world) act(action dispatch.Action) (until time.Time) {
	switch a := action.(type) {
	case dispatch.Read:
		first, _ := slices.BinarySearchFunc(w.queue, a.From, func(c dispatch.Call, t time.Time) int { return c.Queued.Compare(t) })
		found := w.queue[first:min(first+a.Limit, len(w.queue))]
		w.rows += len(found)
		w.lane.Found(w.now, a, found)
	case dispatch.RollCall:
		w.callRoll(a)
	case dispatch.Offer:
		if w.open[a.ID] {
			panic(fmt.Sprint(a.ID, " has two offers"))
		}
		w.open[a.ID] = true
		w.send(letter{a, w.lane})
	case dispatch.Release:
		w.dequeue(a.ID)
		w.released++
	case dispatch.Wait:
		if !a.Until.After(w.now) && w.latency == 0 {
			panic("the lane waits for the past")
		}
		return slices.MaxFunc([]time.Time{a.Until, w.now}, time.Time.Compare)
	case dispatch.Stop:
		if len(w.open) > 0 {
			panic("the lane has stopped with open offers")
		}
		w.lead()
		return w.now.Add(time.Second)
	}
	return time.Time{}
}

func (w *world) callRoll(r dispatch.RollCall) {
	var all dispatch.Roll
	for i := range w.gates {
		if i == 1 && (w.silent || w.cut) {
			all.Add(dispatch.Roll{Partial: w.silent, Unreachable: w.cut})
			continue
		}
		all.Add(w.gates[i].Call(r, w.now))
		for _, id := range r.Interrupt {
			if n := w.attemptAt(id); n >= 0 && memberOf(w.running[n].Receiver) == i {
				w.end(n, true)
			}
		}
	}
	w.lane.Called(w.now, r, all)
}
