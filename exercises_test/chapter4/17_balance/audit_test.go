package balance_test

import (
	"context"
	"errors"
	"fmt"
	"net/rpc"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/child"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

const (
	rounds       = 20 // in each phase of the audit
	auditTimeout = 15 * time.Second
)

func TestMain(m *testing.M) {
	os.Exit(child.Run(context.Background(), m, func(ctx context.Context, name string, test *rpc.Client) any {
		return &Host{ctx: ctx, name: name, link: func(r Request) (response Response, err error) {
			err = test.Call("World.Call", r, &response)
			return response, err
		}}
	}))
}

func TestProcesses_PassTheAudit(t *testing.T) {
	s := story.Begin(t, "In three real processes, no balance is stale and no deposit is lost.")
	s.RealTime()
	view := needParts(s)
	s.Note("", "placement picks n1, which is paused in the middle of a deposit")
	s.Note("", "n2 takes over; n1 resumes, and some clients keep asking it")
	s.Note("", "n2 is killed, and n3 takes over")
	without, with := audit(t, view, true), audit(t, view, false)
	s.Note("", "no lease:    %s", without.counts())
	if slices.ContainsFunc(with.nodes, func(n *node) bool { return n.askedIn != "" }) {
		s.Note("", "your lease:  %s", with.counts())
	} else {
		s.Note("", "never asked: %s", with.counts())
	}
	if with.failure != nil {
		with.failure.Read, with.failure.Misconception = "the-audit", "" // the simulations name a mistake more precisely
		s.Fatal(*with.failure)
	}
	s.Note("", "the balance is %d, which is the sum of all %d deposits", with.total, with.deposits)
}

func (w *World) counts() (text string) {
	w.locked(func() {
		text = fmt.Sprintf("stale reads %2d, writes rejected by Accept %d, by the token %d", w.staleReads, w.store.byAccept, w.store.byToken)
	})
	return text
}

// audit runs the load and the faults on new processes.
func audit(t *testing.T, view []Listing, unleased bool) *World {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), auditTimeout)
	defer cancel()
	w := new(World)
	processes := child.Start(ctx, t, w, "n1", "n2", "n3")
	var do []func(Command) (Reply, error)
	for _, p := range processes {
		do = append(do, func(c Command) (r Reply, err error) {
			if err = p.Call("Host.Do", c, &r); err != nil {
				<-p.Done()
				line, _, _ := strings.Cut(p.Output(), "\n")
				err = fmt.Errorf("the process ended: %s", line)
			}
			return r, err
		})
	}
	w.begin(view, do, unleased)
	n1, n2, n3 := w.nodes[0], w.nodes[1], w.nodes[2]
	w.load(n1)

	c, finish := w.depositUntilWrite(n1)
	w.pause(n1)
	signal(t, processes[0], processes[0].Pause)
	w.awaitTakeover()
	w.retry(c)
	w.load(n2)

	signal(t, processes[0], processes[0].Resume)
	w.resume(n1)
	finish()
	w.load(n1, n2)

	processes[1].Kill()
	w.pause(n2) // the other members can't distinguish a pause from a crash
	w.awaitTakeover()
	w.load(n3)
	return w
}

// load makes deposits on each of the members in turn, and after each asks all of them for the balance.
func (w *World) load(nodes ...*node) {
	for i := range rounds {
		w.deposit(nodes[i%len(nodes)])
		for _, n := range nodes {
			w.read(n)
		}
	}
}

// signal pauses or resumes p. Windows can't pause a process, but the member makes no progress there either: its Save is blocked.
func signal(t *testing.T, p *child.Child, send func() error) {
	t.Helper()
	if err := send(); err != nil && !errors.Is(err, errors.ErrUnsupported) && !p.Exited() {
		story.Unjudged(t, "the test could not pause and resume a process: "+err.Error())
	}
}
