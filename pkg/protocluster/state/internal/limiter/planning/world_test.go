package planning_test

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/planning"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/limiter/semaphore"
)

// A world is a store, one member and its receivers around a real planner, semaphore and holder. Messages take no time.
type world struct {
	limit   semaphore.Limit
	groupOf func(receiver string) string
	takes   time.Duration // each attempt; zero if it lasts until end is called

	now      time.Time
	lane     *planning.Planner
	sem      semaphore.State
	count    semaphore.MemberCount
	blocking bool          // an attempt blocks its receiver
	latency  time.Duration // before each action

	queue     []planning.Call // includes those that have left it
	left      map[string]bool
	receivers map[string]*receiver
	running   []attempt // oldest first
	events    []func()  // for the planner

	starts   []attempt
	rows     int // that reads have returned
	refusals int
	released int
}

type receiver struct {
	busy, down bool
	starting   bool // it is busy with its activation
	running    int
	mailbox    []letter
}

// A letter is an offer or a probe, and the planner that waits for its answer.
type letter struct {
	planning.Call

	from  *planning.Planner
	probe bool
}

type attempt struct {
	letter

	began time.Time
}

func newWorld(limit semaphore.Limit) *world { return newGroupedWorld(limit, nil) }

func newGroupedWorld(limit semaphore.Limit, groupOf func(string) string) *world {
	w := &world{limit: limit, groupOf: groupOf, now: time.Unix(1e9, 0), left: make(map[string]bool), receivers: make(map[string]*receiver)}
	w.lead()
	return w
}

// tenantOf returns the part of a receiver before the slash.
func tenantOf(receiver string) string {
	tenant, _, _ := strings.Cut(receiver, "/")
	return tenant
}

// lead replaces the planner with that of another leader.
func (w *world) lead() {
	w.lane, w.events = planning.NewPlanner(w.limit, w.groupOf, time.Time{}, w.now), nil
	w.lane.OnSemaphore(w.sem)
	s := planning.RunningSet{Running: make(map[string]bool)}
	for _, a := range w.running {
		s.Running[a.ID] = false
	}
	w.lane.OnRunningSet(w.now, s)
}

func (w *world) receiver(name string) *receiver {
	if w.receivers[name] == nil {
		w.receivers[name] = new(receiver)
	}
	return w.receivers[name]
}

func (w *world) post(receiver string) {
	w.queue = append(w.queue, planning.Call{ID: receiver + "." + strconv.Itoa(len(w.queue)+1), Receiver: receiver, Queued: w.now, Wake: w.now})
	w.lane.OnQueued(w.now)
}

// postMany posts n calls, a millisecond apart. If receiver is empty or ends with a slash, each has its own.
func (w *world) postMany(receiver string, n int) {
	for range n {
		if receiver == "" || strings.HasSuffix(receiver, "/") {
			w.post(receiver + strconv.Itoa(len(w.queue)))
		} else {
			w.post(receiver)
		}
		w.now = w.now.Add(time.Millisecond)
	}
}

func (w *world) waiting() int { return len(w.queue) - len(w.left) }

func (w *world) key(receiver string) string {
	if w.groupOf == nil {
		return ""
	}
	return w.limit.GroupKey(w.groupOf(receiver))
}

func (w *world) write(u semaphore.Update) []semaphore.Grant {
	u.Member, u.Limit = "member", w.limit
	grants, _ := w.sem.Apply(u, w.now)
	w.lane.OnSemaphore(w.sem)
	return grants
}

func (w *world) answer(l letter, a planning.Answer) {
	if l.from == w.lane {
		w.events = append(w.events, func() { w.lane.OnAnswer(w.now, l.ID, a) })
	}
}

// end ends an attempt. Unless it is interrupted, its call leaves the queue.
func (w *world) end(i int, interrupted bool) {
	a := w.running[i]
	w.running = slices.Delete(w.running, i, i+1)
	if w.receiver(a.Receiver).running--; interrupted {
		w.lane.OnInterrupted(a.ID)
	} else {
		w.left[a.ID] = true
	}
	w.count.Free(w.key(a.Receiver))
	w.write(w.count.Report())
	w.answer(a.letter, planning.Answer{StillQueued: interrupted})
	w.handle(a.Receiver)
}

// handle lets a receiver handle its mailbox, unless it is busy.
func (w *world) handle(name string) {
	for r := w.receiver(name); !r.busy && (!w.blocking || r.running == 0) && len(r.mailbox) > 0; r.mailbox = r.mailbox[1:] {
		switch l, up := r.mailbox[0], !r.down; {
		case l.probe && l.from == w.lane:
			w.events = append(w.events, func() { w.lane.OnProbeResult(w.now, l.ID, up) })
		case l.probe:
		case r.down, w.left[l.ID]:
			w.answer(l, planning.Answer{NotAttempted: true, StillQueued: r.down})
		default:
			w.claim(l)
		}
	}
}

func (w *world) claim(l letter) {
	u := w.count.Claim([]semaphore.Claim{{ID: l.ID, GroupKey: w.key(l.Receiver), Offered: true}})
	grants := w.write(u)
	if w.count.ApplyGrants(u.Serial, grants); !grants[0].OK {
		w.refusals++
		w.answer(l, planning.Answer{NotAttempted: true, StillQueued: true, NoRoom: true})
		return
	}
	if w.lane.OnStarted(w.now, l.ID); !w.blocking {
		w.lane.OnMethodAsync()
	}
	a := attempt{l, w.now.Add(grants[0].Wait)}
	w.receiver(l.Receiver).running++
	w.running, w.starts = append(w.running, a), append(w.starts, a)
}

func (w *world) setBusy(name string, busy bool) {
	w.receiver(name).busy = busy
	w.handle(name)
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
		for ; len(w.events) > 0; w.events = w.events[1:] {
			w.events[0]()
		}
		if w.now = w.now.Add(w.latency); w.latency > 0 && w.now.After(end) {
			return
		}
		until := w.act(w.lane.Next(w.now, false))
		if until.IsZero() {
			continue
		}
		if !w.now.Before(end) {
			return
		}
		if w.takes > 0 && len(w.running) > 0 {
			until = slices.MinFunc([]time.Time{until, w.running[0].began.Add(w.takes)}, time.Time.Compare)
		}
		w.now, actions = slices.MinFunc([]time.Time{until, end}, time.Time.Compare), 0
	}
}

// act carries out an action. If that is to wait, it returns until when.
func (w *world) act(action planning.Action) (until time.Time) {
	switch a := action.(type) {
	case planning.Read:
		w.lane.OnRead(w.now, a, w.read(a))
	case planning.Offer:
		if r := w.receiver(a.Calls[0].Receiver); a.ReportActivation && !r.starting && !r.down {
			w.lane.OnReceiverActive()
		}
		for _, c := range a.Calls {
			w.send(letter{Call: c, from: w.lane})
		}
	case planning.Probe:
		w.send(letter{Call: a.Call, from: w.lane, probe: true})
	case planning.Release:
		w.left[a.ID] = true
		w.released++
	case planning.Wait:
		if !a.Until.After(w.now) && w.latency == 0 {
			panic("the lane waits for the past")
		}
		return slices.MaxFunc([]time.Time{a.Until, w.now}, time.Time.Compare)
	case planning.Stop:
		w.lead()
		return w.now.Add(time.Second)
	}
	return time.Time{}
}

func (w *world) send(l letter) {
	r := w.receiver(l.Receiver)
	r.mailbox = append(r.mailbox, l)
	w.handle(l.Receiver)
}

func (w *world) read(r planning.Read) (found []planning.Call) {
	i, _ := slices.BinarySearchFunc(w.queue, r.From, func(c planning.Call, t time.Time) int { return c.Queued.Compare(t) })
	for ; i < len(w.queue) && len(found) < r.Limit; i++ {
		if !w.left[w.queue[i].ID] {
			found = append(found, w.queue[i])
		}
	}
	w.rows += len(found)
	return found
}

func (w *world) attemptsAt(id string) (n int) {
	for _, a := range w.starts {
		if a.ID == id {
			n++
		}
	}
	return n
}
