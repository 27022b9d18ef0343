package window

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// A world has one sender, two hosts and a network that delivers in any order. A message is its index in the script.
type world struct {
	script string // the grain of each message
	faults int    // how many more may happen

	sender   *Sender[string, int]
	added    int
	pushes   int // the messages that were added to the reserve, less those that a full grain has taken
	strays   map[string]bool
	session  [2]int  // the sender's session with each host
	open     [2]bool // the host has issued that session
	attempts []*attempt
	late     []*attempt // those that have failed, but may still arrive

	hosts [2]host
	owner map[string]int
	full  map[string]bool

	taken    []int  // by any host, in order
	outcomes []byte // for each message: 0, or unknown or rejected
	spoiled  int    // the message that hosts reject, or -1
	problem  string
}

const (
	unknown  = 'u'
	rejected = 'r'
)

type host struct {
	session int // the only one that it recognizes
	Session[int]

	left         bool // it takes nothing more in this session, and has recorded its receipt
	receiptFloor uint64
	receiptAcks  []Ack
}

type attempt struct {
	host, session int
	batch         *Batch[string, int]
	header        Header
	messages      []int
	overdrawn     []string

	arrived, answered, forgotten bool
	verdict                      Ack
}

var errSpoiled = errors.New("cannot be decoded")

func hostName(h int) string { return "AB"[h : h+1] }

func newWorld(script string, faults, spoiled int) *world {
	return &world{script: script, faults: faults, spoiled: spoiled, outcomes: make([]byte, len(script)),
		sender: NewSender[string, int](Limits{Queue: 3, Pool: 100, QueueCost: 1, Batch: 2, Flight: 3}),
		strays: map[string]bool{}, owner: map[string]int{}, full: map[string]bool{}}
}

func (w *world) fault() string { return w.problem }

func (w *world) grain(m int) string { return w.script[m : m+1] }

// A step is something that can happen next. A fault uses up one of the world's faults.
type step struct {
	name  string
	fault bool
	do    func()
}

// steps lists what can happen next. Without a fault, any order of steps leads to the end.
func (w *world) steps() (steps []step) {
	add := func(name string, do func()) { steps = append(steps, step{name, false, do}) }
	fault := func(name string, do func()) { steps = append(steps, step{name, true, do}) }
	if w.added < len(w.script) {
		add("add", func() { w.add(false) })
		if !w.sender.HasRoom(w.claim(false)) {
			add("overdraw", func() { w.add(true) })
		}
	}
	for h := range w.hosts {
		add("send to "+hostName(h), func() { w.send(h) })
		if w.sender.hosts[hostName(h)] != nil {
			fault("restart "+hostName(h), func() { w.hosts[h] = host{session: -1} })
			fault("abandon "+hostName(h), func() { w.abandon(h) })
		}
		if w.hasLeft(h) {
			add("settle "+hostName(h), func() { w.settle(h) })
		} else if w.open[h] && w.hosts[h].session == w.session[h] {
			fault("leave "+hostName(h), func() { w.leave(h) })
		}
	}
	for _, a := range w.attempts {
		name := fmt.Sprint(hostName(a.host), a.header.Number)
		if a.arrived {
			add("answer "+name, func() { w.answer(a) })
		} else {
			add("arrive "+name, func() { w.arrive(a) })
			fault("lose "+name, func() { w.fail(a, false) })
		}
		fault("reset "+name, func() { w.fail(a, true) })
	}
	for i, a := range w.late {
		add(fmt.Sprint("arrive late ", hostName(a.host), a.header.Number), func() {
			w.late = slices.Delete(w.late, i, i+1)
			w.arrive(a)
		})
	}
	for _, g := range []string{"a", "b"} {
		if w.strays[g] { // a further refusal counts as a fault, or histories would have no end
			steps = append(steps, step{"route " + g, w.full[g] || w.hasLeft(w.owner[g]), func() { w.route(g) }})
		}
		if w.full[g] {
			add("drain "+g, func() { delete(w.full, g) })
		}
	}
	fault("fill a", func() { w.full["a"] = true })
	fault("move a", func() { w.owner["a"] = 1 - w.owner["a"] })
	if w.faults == 0 {
		steps = slices.DeleteFunc(steps, func(s step) bool { return s.fault })
	}
	return steps
}

func (w *world) take(s step) {
	if s.fault {
		w.faults--
	}
	s.do()
}

func (w *world) claim(overdraft bool) Request[string] {
	g := w.grain(w.added)
	return Request[string]{Grain: g, To: Destination{Host: hostName(w.owner[g])}, Size: 1, Overdraft: overdraft}
}

func (w *world) add(overdraft bool) {
	c := w.claim(overdraft)
	if !overdraft && !w.sender.HasRoom(c) {
		if !w.sender.HasUnacked(c.Grain, w.sender.Seq()) {
			w.problem = "refused a message because of another grain"
		}
		return
	}

	w.sender.Add(c, w.added)
	w.added++
	if overdraft {
		w.pushes++
	}
}

func (w *world) route(g string) {
	delete(w.strays, g)
	w.sender.Route(g, hostName(w.owner[g]))
}

func (w *world) send(h int) {
	b := w.sender.Next(hostName(h))
	if b == nil {
		return
	}
	if !w.open[h] {
		w.open[h], w.hosts[h] = true, host{session: w.session[h]}
	}
	a := &attempt{host: h, session: w.session[h], batch: b, header: b.Header}
	for _, m := range b.All() {
		a.messages = append(a.messages, m)
	}
	for g := range b.Overdrawn() {
		a.overdrawn = append(a.overdrawn, g)
	}
	w.attempts = append(w.attempts, a)
}

func (w *world) arrive(a *attempt) {
	h := &w.hosts[a.host]
	if a.arrived, a.forgotten = true, a.session != h.session; a.forgotten {
		return
	}
	batch := func(yield func(string, int) bool) {
		for _, m := range a.messages {
			yield(w.grain(m), m)
		}
	}
	a.verdict, a.answered = h.Receive(a.header, batch, func(m int) error {
		g := w.grain(m)
		switch {
		case h.left:
			return ErrElsewhere
		case m == w.spoiled:
			return errSpoiled
		case w.owner[g] != a.host:
			return ErrElsewhere
		case w.full[g] && !slices.Contains(a.overdrawn, g):
			return ErrFull
		case w.full[g]:
			if w.pushes--; w.pushes < 0 {
				w.problem = "a full grain has taken more messages than were added to its reserve"
			}
		}
		w.checkTake(m)
		w.taken = append(w.taken, m)
		return nil
	})
}

// checkTake checks that a host may take m now. A message that the sender has given up may arrive at any time, but only once.
func (w *world) checkTake(m int) {
	if slices.Contains(w.taken, m) {
		w.problem = fmt.Sprintf("message %d was taken twice", m)
	}
	for earlier := range m {
		settled := slices.Contains(w.taken, earlier) || w.outcomes[earlier] == unknown || earlier == w.spoiled
		if w.grain(earlier) == w.grain(m) && !settled {
			w.problem = fmt.Sprintf("message %d has overtaken %d", m, earlier)
		}
	}
}

func (w *world) end(a *attempt) {
	w.attempts = slices.DeleteFunc(w.attempts, func(b *attempt) bool { return a == b })
}

func (w *world) answer(a *attempt) {
	w.end(a)
	if a.answered {
		w.note(w.sender.Confirm(hostName(a.host), a.batch, a.verdict))
		return
	}
	w.sender.Fail(a.batch, false)
	if a.forgotten {
		w.abandon(a.host)
	}
}

func (w *world) fail(a *attempt, reached bool) {
	w.end(a)
	w.sender.Fail(a.batch, reached)
	if reached && !a.arrived {
		w.late = append(w.late, a)
	}
}

// abandon abandons the session with h. The host keeps it until the sender opens the next one.
func (w *world) abandon(h int) {
	w.endSession(h)
	w.note(w.sender.Abandon(hostName(h)))
}

// leave makes h take nothing more. The next session is with a new process at its address.
func (w *world) leave(h int) {
	host := &w.hosts[h]
	host.left = true
	host.receiptFloor, host.receiptAcks = host.Acks()
}

func (w *world) hasLeft(h int) bool { return w.open[h] && w.hosts[h].left }

// settle ends the session with h, which has left, by its record.
func (w *world) settle(h int) {
	w.endSession(h)
	host := &w.hosts[h]
	report := w.sender.ApplyFinalAcks(hostName(h), func(b *Batch[string, int]) (Ack, bool) {
		if i := b.Number - host.receiptFloor; i < uint64(len(host.receiptAcks)) {
			return host.receiptAcks[i], true
		}
		return nil, false
	})
	if len(report.Unknown) > 0 {
		w.problem = "a leave has lost messages"
	}
	w.note(report)
}

func (w *world) endSession(h int) {
	for _, a := range slices.Clone(w.attempts) {
		if a.host != h {
			continue
		}
		if w.end(a); !a.arrived {
			w.late = append(w.late, a)
		}
	}
	w.session[h], w.open[h] = w.session[h]+1, false
}

func (w *world) note(r Report[string, int]) {
	for _, s := range r.Unrouted {
		w.strays[s.Grain] = true
	}
	for _, m := range r.Unknown {
		w.outcomes[m] = unknown
	}
	for _, rejection := range r.Rejected {
		if w.outcomes[rejection.Message] != 0 || rejection.Message != w.spoiled {
			w.problem = fmt.Sprintf("message %d was wrongly rejected", rejection.Message)
		}
		w.outcomes[rejection.Message] = rejected
	}
}

// check checks what must hold after every step.
func (w *world) check() {
	held := make(map[int]bool)
	for _, q := range w.sender.queues {
		for _, e := range q.entries {
			held[e.message] = true
		}
	}
	for m := range w.added {
		if !held[m] && w.outcomes[m] == 0 && !slices.Contains(w.taken, m) {
			w.problem = fmt.Sprintf("message %d is lost", m)
		}
	}
	if len(held) == 0 && len(w.sender.pools)+w.sender.Len() > 0 {
		w.problem = "the sender holds no message, but still counts memory"
	}
}

// finish takes steps without faults until the sender has passed on every message.
func (w *world) finish() {
	w.faults = 0
	clear(w.full)
	for h := range w.hosts {
		if w.hasLeft(h) {
			w.settle(h)
		}
	}
	for round := 0; w.added < len(w.script) || w.sender.Len() > 0; round++ {
		if round == 30 {
			w.problem = "the sender is stuck"
			return
		}
		if w.added < len(w.script) {
			w.add(false)
		}
		for g := range w.strays {
			w.route(g)
		}
		w.send(0)
		w.send(1)
		for len(w.attempts) > 0 {
			a := w.attempts[0]
			if !a.arrived {
				w.arrive(a)
			}
			w.answer(a)
		}
	}
	w.check()
}

// String describes everything that the world's future depends on.
func (w *world) String() string {
	var s strings.Builder
	fmt.Fprint(&s, w.faults, w.added, w.pushes, w.strays, w.session, w.open, w.hosts, w.owner["a"], w.full)
	fmt.Fprintf(&s, "%v %v", slices.Sorted(slices.Values(w.taken)), w.outcomes)
	for _, group := range [][]*attempt{w.attempts, w.late} {
		var all []string
		for _, a := range group {
			all = append(all, fmt.Sprint(a.host, a.session, a.header, a.messages, a.overdrawn, a.arrived, a.answered, a.forgotten, a.verdict))
		}
		slices.Sort(all)
		fmt.Fprint(&s, all)
	}
	for _, g := range slices.Sorted(maps.Keys(w.sender.queues)) {
		q := w.sender.queues[g]
		fmt.Fprint(&s, g, q.entries, q.inFlight, q.refusal, q.full, q.credit, q.overdrafts, hostOf(q.host), hostOf(q.listed))
	}
	for _, name := range slices.Sorted(maps.Keys(w.sender.hosts)) {
		l := w.sender.hosts[name]
		fmt.Fprint(&s, name, l.oldestUnacked)
		for _, q := range l.ready {
			fmt.Fprint(&s, q.grain, len(q.entries))
		}
		for _, b := range l.batches {
			fmt.Fprint(&s, b.Header, b.stage, b.reached, b.ack)
			for _, r := range b.runs {
				fmt.Fprint(&s, r.entries, r.overdrawn)
			}
		}
	}
	return s.String()
}

func hostOf(l *hostState[string, int]) string {
	if l == nil {
		return "-"
	}
	return l.address
}
