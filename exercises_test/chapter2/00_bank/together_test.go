package bank_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"testing"
	"time"

	bank "github.com/protocluster/workshop/chapters/chapter2/00_bank"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// The other tests check the rules one by one. This one checks them together, and runs once the others pass.

// An order is an amount, and how the test's teller reacts to it.
type order struct {
	amount int
	panics any           // the value that the teller panics with, if any
	takes  time.Duration // how long the teller needs
	text   string        // describes the reaction
}

var (
	goodOrders = []order{
		{amount: 2}, {amount: 0}, {amount: -5}, {amount: 1 << 30},
		{amount: 30, takes: 40 * time.Second, text: ", which takes the teller 40s"},
	}
	badOrders = []order{
		{amount: 13, panics: "the ledger is corrupt", text: ", and the teller panics with a string"},
		{amount: -1, panics: bank.ErrInvalid, text: ", and the teller panics with ErrInvalid"},
		{amount: 14, panics: io.EOF, text: ", and the teller panics with io.EOF"},
		{amount: 15, panics: fmt.Errorf("check 7: %w", bank.ErrInvalid), text: ", and the teller panics with a wrapped ErrInvalid"},
		{amount: 16, panics: errors.New(bank.ErrInvalid.Error()), text: ", and the teller panics with another error that has ErrInvalid's text"},
		{amount: 17, panics: bank.ErrClosed, text: ", and the teller panics with ErrClosed"},
	}
	allOrders = slices.Concat(goodOrders, badOrders)
)

// A receipt is the reply of the test's teller.
type receipt struct {
	total    int
	customer *actor.PID // the sender that the teller saw
}

func newTeller() actor.Actor {
	total := 0
	return actor.ReceiveFunc(func(ctx actor.Context) {
		deposit, ok := ctx.Message().(bank.Deposit)
		if !ok {
			return
		}
		if i := slices.IndexFunc(allOrders, func(o order) bool { return o.amount == deposit.Amount }); i >= 0 {
			if <-time.After(allOrders[i].takes); allOrders[i].panics != nil {
				panic(allOrders[i].panics)
			}
		}
		total += deposit.Amount
		ctx.Respond(receipt{total, ctx.Sender()})
	})
}

// model is the README's contract as code, for one bank in a system of its own.
type model struct {
	*story.Play
	system      *actor.System
	bank, vault *actor.PID

	open      bool        // the bank is running
	hasTeller bool        // and so is its teller
	total     int         // of the teller
	restarts  []time.Time // of the teller
}

func newModel(p *story.Play) *model {
	m := &model{Play: p, system: actor.NewSystem(actor.WithLogger(slog.New(slog.DiscardHandler)))}
	p.Cleanup(func() { _ = m.system.Shutdown(context.WithoutCancel(p.Ctx)) })
	return m
}

// openBank calls Open with a new vault of the given name, unless the bank is running.
func (m *model) openBank(vaultName string) {
	if m.open {
		return
	}
	m.Note("Open, with a vault named %s", vaultName)
	m.vault, _ = m.system.SpawnNamed(actor.PropsFromFunc(func(actor.Context) {}), vaultName) // the last one has stopped
	var err error
	m.bank, err = bank.Open(m.system, actor.PropsFromProducer(newTeller), m.vault)
	m.Implemented(err)
	if err != nil {
		m.Fail("spawning", err, "no error", "Open failed, although no bank was running.")
	}

	story.Advance(0)
	m.open, m.hasTeller, m.total, m.restarts = true, true, 0, nil
}

// deposit makes a deposit, and checks its outcome.
func (m *model) deposit(o order) {
	if m.bank == nil {
		m.openBank("vault")
	}
	m.Note("a customer deposits %d%s", o.amount, o.text)
	future := m.system.RequestFuture(m.bank, bank.Deposit{Amount: o.amount}, time.Minute)
	reply, err := future.Result()
	story.Advance(0) // lets the supervisor act
	got := fmt.Sprint(err)
	r, isReceipt := reply.(receipt)
	if isReceipt {
		got = fmt.Sprint("a total of ", r.total)
	} else if err == nil {
		got = fmt.Sprint(reply)
	}

	_, panicked := errors.AsType[*actor.PanicError](err)
	switch {
	case !m.open:
		if !errors.Is(err, actor.ErrNotDelivered) {
			m.Fail("watching", got, "not delivered", "The vault has stopped, so the bank must have stopped too.")
		}
	case !m.hasTeller:
		if panicked || !errors.Is(err, bank.ErrClosed) {
			m.Fail("watching", got, "ErrClosed", "The teller has stopped, so the bank must reply to each deposit with ErrClosed.")
		}
	case o.panics != nil:
		if !panicked {
			m.Fail("forwarding", got, "the teller's panic", "The teller should be running, and must receive every deposit.")
		}
		m.supervise(o.panics)
	default:
		if m.total += o.amount; !isReceipt || r.total != m.total {
			m.Fail("supervising", got, fmt.Sprint("a total of ", m.total), "The teller must receive each deposit once, "+
				"keep its total after ErrInvalid, and start from 0 after another panic.")
		}
		if !r.customer.Equal(future.PID()) {
			m.Fail("forwarding", nil, nil, "The teller did not see the customer as the deposit's sender.")
		}
	}
}

// supervise applies the README's strategy to a panic.
func (m *model) supervise(value any) {
	if err, _ := value.(error); errors.Is(err, bank.ErrInvalid) {
		return
	}
	m.restarts = slices.DeleteFunc(m.restarts, func(t time.Time) bool { return time.Since(t) >= time.Minute })
	m.restarts = append(m.restarts, time.Now())
	m.total, m.hasTeller = 0, len(m.restarts) <= 3
}

// depositTogether makes several deposits without waiting, which must reach the teller in their order.
func (m *model) depositTogether() {
	if !m.open || !m.hasTeller {
		return
	}
	m.Note("customers deposit 1, 10 and 100 without waiting")
	amounts := []int{1, 10, 100}
	var futures []*actor.Future
	for _, amount := range amounts {
		futures = append(futures, m.system.RequestFuture(m.bank, bank.Deposit{Amount: amount}, time.Minute))
	}

	for i, future := range futures {
		m.total += amounts[i]
		reply, err := future.Result()
		if r, ok := reply.(receipt); !ok || r.total != m.total {
			m.Fail("forwarding", fmt.Sprintf("%d, %v", r.total, err), m.total, "The deposit of %d got the wrong total.", amounts[i])
		}
	}
}

// sendOneWay sends a message whose sender waits for no reply.
func (m *model) sendOneWay(message any) {
	if !m.open {
		return
	}
	m.Note("the bank receives %#v, without a sender", message)
	m.system.Send(m.bank, message)
	story.Advance(0)
	if deposit, ok := message.(bank.Deposit); ok {
		m.total += deposit.Amount
	}
}

func (m *model) stopTeller() {
	if m.open && m.hasTeller {
		m.Note("the teller stops")
		m.system.Stop(actor.NewPID(m.bank.Address, "bank/teller"))
		story.Advance(0)
		m.hasTeller = false
	}
}

func (m *model) stopVault() {
	if m.open {
		m.Note("the vault stops")
		m.system.Stop(m.vault)
		story.Advance(0)
		m.open = false
	}
}

func TestBank_FollowsAllRules(t *testing.T) {
	story.Model(t, 15, "In any sequence of deposits and failures, the bank does what the README says.", func(p *story.Play) []story.Move {
		m, other := newModel(p), newModel(p)
		wait := func() {
			d := story.Pick(p, 7*time.Second, 59*time.Second, 61*time.Second, 25*time.Hour)
			p.Note("%v pass", d)
			story.Advance(d)
		}
		return []story.Move{
			{Weight: 10, Do: func() { m.deposit(story.Pick(p, goodOrders...)) }},
			{Weight: 10, Do: func() { m.deposit(story.Pick(p, badOrders...)) }},
			{Weight: 4, Do: wait},
			{Weight: 2, Do: func() { m.depositTogether() }},
			{Weight: 2, Do: func() { m.sendOneWay(story.Pick[any](p, bank.Deposit{Amount: 3}, "hello")) }},
			{Weight: 1, Do: func() { m.stopTeller() }},
			{Weight: 2, Do: func() { m.stopVault() }},
			{Weight: 6, Do: func() { m.openBank(story.Pick(p, "vault", "safe", "teller")) }},
			{Weight: 1, Do: func() { p.Note("the test switches to its other actor system"); m, other = other, m }},
		}
	})
}
