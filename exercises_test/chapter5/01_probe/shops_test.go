package probe_test

import (
	"testing"
	"testing/synctest"
	"time"

	probe "github.com/protocluster/workshop/chapters/chapter5/01_probe"
	"github.com/protocluster/workshop/exercises_test/internal/judge"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// shop is a shop with configurable bugs. It is correct if none is set.
type shop struct {
	reports *actor.PID
	pace    time.Duration // delay before each report

	orders     int           // number of orders received
	first      int           // ID of the first order
	backwards  bool          // ships before it packs
	again      time.Duration // delay before a duplicate Shipped
	packsOnly  bool
	packsTwice bool
	mixes      int  // offset added to the ID in each report
	remembers  bool // always reports the first order's ID
	noSender   bool // sends reports without a sender

	only string // limits mixes and noSender to "Packed" or "Shipped"; empty means both
}

// due tells a shop to send a scheduled report.
type due struct {
	name string // "Packed" or "Shipped"
	id   int
}

func (s *shop) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case probe.Order:
		if s.orders++; s.orders == 1 {
			s.first = m.ID
		}
		id := m.ID
		if s.remembers {
			id = s.first
		}
		s.take(ctx, id)
	case due:
		s.report(ctx, m)
	}
}

func (s *shop) report(ctx actor.Context, m due) {
	affected := s.only == "" || s.only == m.name
	if affected {
		m.id += s.mixes
	}
	var report any = probe.Shipped{ID: m.id}
	if m.name == "Packed" {
		report = probe.Packed{ID: m.id}
	}
	if affected && s.noSender {
		ctx.System().Send(s.reports, report)
		return
	}
	ctx.Request(s.reports, report)
}

func (s *shop) take(ctx actor.Context, id int) {
	steps := []string{"Packed", "Shipped"}
	if s.backwards {
		steps[0], steps[1] = steps[1], steps[0]
	}
	if s.packsTwice {
		steps = []string{"Packed", "Packed", "Shipped"}
	}
	if s.packsOnly {
		steps = steps[:1]
	}
	later := ctx.System().Scheduler()
	at := time.Duration(0)
	for _, step := range steps {
		at += s.pace
		later.SendOnce(at, ctx.Self(), due{step, id})
	}
	if s.again > 0 {
		later.SendOnce(at+s.again, ctx.Self(), due{"Shipped", id})
	}
}

// subject runs the learner's test on copies of s, in a bubble.
func subject(name, does string, s shop) judge.Subject {
	return judge.Subject{Name: name, Does: does, Test: func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			system := actor.NewSystem()
			defer func() { _ = system.Shutdown(t.Context()) }()
			probe.TestShop(t, system, func(reports *actor.PID) *actor.Props {
				return actor.PropsFromProducer(func() actor.Actor {
					one := s
					one.reports = reports
					return &one
				})
			})
		})
	}}
}

const step = time.Millisecond

var (
	shipsFirst         = subject("ships-first", "ships before it packs", shop{pace: step, backwards: true})
	shipsTwice         = subject("ships-twice", "ships twice", shop{pace: step, again: 300 * time.Millisecond})
	packsTwice         = subject("packs-twice", "packs twice", shop{pace: step, packsTwice: true})
	neverShips         = subject("never-ships", "packs but never ships", shop{pace: step, packsOnly: true})
	mixesOrders        = subject("mixes-orders", "reports the wrong order ID", shop{pace: step, mixes: 1})
	remembersTheFirst  = subject("remembers-the-first", "always reports the ID of its first order", shop{pace: step, remembers: true})
	wrongSender        = subject("by-a-stranger", "is not the sender of its reports", shop{pace: step, noSender: true})
	shipsAgainTomorrow = subject("ships-again-tomorrow", "ships again a day later", shop{pace: step, again: 24 * time.Hour})

	wrongPackedID      = subject("wrong-packed-id", "puts the wrong ID in Packed", shop{pace: step, mixes: 1, only: "Packed"})
	wrongShippedID     = subject("wrong-shipped-id", "puts the wrong ID in Shipped", shop{pace: step, mixes: 1, only: "Shipped"})
	wrongPackedSender  = subject("wrong-packed-sender", "is not the sender of Packed", shop{pace: step, noSender: true, only: "Packed"})
	wrongShippedSender = subject("wrong-shipped-sender", "is not the sender of Shipped", shop{pace: step, noSender: true, only: "Shipped"})
)

func TestMain(m *testing.M) {
	judge.Main(m, []judge.Subject{
		subject("prompt", "", shop{pace: step}), subject("slow", "", shop{pace: 400 * time.Millisecond}),
		shipsFirst, shipsTwice, packsTwice, neverShips, mixesOrders, remembersTheFirst, wrongSender, shipsAgainTomorrow,
		wrongPackedID, wrongShippedID, wrongPackedSender, wrongShippedSender,
	})
}
