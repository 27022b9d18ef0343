package model_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// A workload is a long random history of jobs, for several identities.
//
// A message is the number of a job. The steps of job 7 append the marks "7A" and "7a". Its last step
// also posts the message "7" to a peer and sets a reminder. The peer's steps append "7P" and "7p",
// and the reminder appends "7r".
type workload struct {
	ids     []cluster.Identity
	options map[string]options // by kind
	jobs    []*job
}

// A job is a request or a one-way message, and the work that follows from it.
type job struct {
	number     int
	to, peer   cluster.Identity
	arrival    arrival
	link, end  word
	peerLink   word
	peerEnd    word // of the peer's first attempt
	callsFirst bool // the handler charges the card

	mu      sync.Mutex
	runs    int // of the last step
	peerRan bool
	parked  bool         // its posted message
	serials map[int]bool // the card's replies
	answers []answer     // to the caller, and then to its repeats
}

func newWorkload(random *rand.Rand, kinds, jobs int) *workload {
	w := &workload{options: make(map[string]options)}
	for i, n := range random.Perm(len(allOptions))[:kinds] {
		o := allOptions[n]
		o.dedupe = i > 0 // most kinds deduplicate, because their contract says more
		w.options[o.kindName()] = o
		w.ids = append(w.ids, cluster.Identity{Kind: o.kindName(), Identity: strconv.Itoa(i)})
	}
	for number := range jobs {
		w.jobs = append(w.jobs, &job{
			number: number, to: pick(random, w.ids...), peer: pick(random, w.ids...), serials: make(map[int]bool),
			arrival:    pick(random, request, request, ownKey, ownKey, twice, oneWay),
			link:       pick(random, "", "", "", save, late),
			end:        pick(random, reply, reply, reply, reply, reply, reply, reply, alias, fail, fail, reject, panics),
			peerLink:   pick(random, "", "", save, late),
			peerEnd:    pick(random, reply, reply, reply, reply, reply, reply, fail, final, panics),
			callsFirst: random.IntN(4) == 0,
		})
	}
	return w
}

func pick[T any](random *rand.Rand, choices ...T) T { return choices[random.IntN(len(choices))] }

func (j *job) String() string {
	return fmt.Sprintf("job %d (%s:%s,%s to %v, then %s,%s to %v)", j.number, j.arrival, j.link, j.end, j.to, j.peerLink, j.peerEnd, j.peer)
}

func (j *job) mark(suffix string) string { return strconv.Itoa(j.number) + suffix }

func (j *job) update(f func()) {
	j.mu.Lock()
	defer j.mu.Unlock()
	f()
}

func (w *workload) kinds(store state.Store) []cluster.Kind {
	kinds := otherKinds(store)
	for _, o := range w.options {
		kinds = append(kinds, o.kind(store, actor.PropsFromFunc(func(ctx actor.Context) { w.receive(ctx, o) })))
	}
	return kinds
}

func (w *workload) jobOf(number string) *job {
	n, _ := strconv.Atoi(number)
	return w.jobs[n]
}

func (w *workload) receive(ctx actor.Context, o options) {
	switch m := ctx.Message().(type) {
	case int:
		w.jobs[m].handle(ctx, o)
	case string:
		w.jobOf(m).handlePosted(ctx, o)
	case *state.Reminder:
		o.edit(ctx, &Edit{Mark: w.jobOf(m.Name).mark("r")})
	case bool:
		ctx.Respond(&Ledger{Marks: slices.Clone(ledgerOf(ctx).Marks)})
	}
}

func (j *job) handle(ctx actor.Context, o options) {
	if j.callsFirst {
		if serial, err := cluster.Request[int](ctx, cluster.FromContext(ctx), card, "charge"); err == nil {
			j.update(func() { j.serials[serial] = true })
		}
	}
	inSteps(ctx, o, j.link, j.mark("A"), func() {
		o.edit(ctx, &Edit{Mark: j.mark("a")})
		state.Post(ctx, j.peer, j.mark(""))
		state.Remind(ctx, state.Reminder{Name: j.mark("")})
		end := j.end
		j.update(func() {
			if j.runs++; j.runs > 1 && end.in(reject, panics) {
				end = reply
			}
		})
		respond(ctx, end)
	})
}

func (j *job) handlePosted(ctx actor.Context, o options) {
	inSteps(ctx, o, j.peerLink, j.mark("P"), func() {
		o.edit(ctx, &Edit{Mark: j.mark("p")})
		end := j.peerEnd
		j.update(func() {
			if j.peerRan && end != final {
				end = reply
			}
			j.peerRan = true
		})
		respond(ctx, end)
	})
}

// inSteps calls last. If there is a link, it first runs a step that appends mark.
func inSteps(ctx actor.Context, o options, link word, mark string, last func()) {
	if link != "" {
		o.edit(ctx, &Edit{Mark: mark})
	}
	switch link {
	case late:
		ctx.ReenterAfter(ctx.System().NewFuture(40*time.Millisecond), func(any, error) { last() })
	case save:
		_ = state.Save(ctx) // the library must cope with a handler that carries on
		fallthrough
	default:
		last()
	}
}
