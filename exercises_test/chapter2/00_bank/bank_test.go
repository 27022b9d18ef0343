package bank_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	bank "github.com/protocluster/workshop/chapters/chapter2/00_bank"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// These amounts make the teller panic.
const (
	invalid = -1
	corrupt = 13
)

// world is an actor system with a vault and the learner's bank.
type world struct {
	*actor.System
	s           *story.Story
	bank, vault *actor.PID
	teller      *actor.Props

	// What the tellers have received.
	deposits, anonymous, pointers, restarts, stops atomic.Int32
}

// observe counts a message that a teller has received.
func (w *world) observe(ctx actor.Context) {
	switch ctx.Message().(type) {
	case bank.Deposit:
		if w.deposits.Add(1); ctx.Sender() == nil {
			w.anonymous.Add(1)
		}
	case *bank.Deposit:
		w.pointers.Add(1)
	case *actor.Restarting:
		w.restarts.Add(1)
	case *actor.Stopped:
		w.stops.Add(1)
	}
}

// open opens the bank and deposits 5. Its teller replies with its own ID and its total.
func open(t *testing.T, s *story.Story) *world {
	return openWith(t, s, func(vault *actor.PID) *actor.PID { return vault })
}

// openWith is like open, but gives the bank the PID that refer returns for the vault.
func openWith(t *testing.T, s *story.Story, refer func(vault *actor.PID) *actor.PID) *world {
	w := &world{System: actor.NewSystem(actor.WithLogger(s.Logger())), s: s}
	t.Cleanup(func() { _ = w.Shutdown(context.WithoutCancel(t.Context())) })
	w.vault = w.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
	w.teller = actor.PropsFromProducer(func() actor.Actor {
		total := 0
		return actor.ReceiveFunc(func(ctx actor.Context) {
			w.observe(ctx)
			switch deposit, ok := ctx.Message().(bank.Deposit); {
			case deposit.Amount == invalid:
				panic(bank.ErrInvalid)
			case deposit.Amount == corrupt:
				panic("the ledger is corrupt")
			case ok:
				total += deposit.Amount
				ctx.Respond(fmt.Sprint(ctx.Self().ID, " has ", total))
			}
		})
	})
	var err error
	w.bank, err = bank.Open(w.System, w.teller, refer(w.vault))
	s.Need(s.Did("Open", err), story.Failure{
		Happened: "Open failed on a new system.",
		Lesson:   "No other actor is named bank, so Open must succeed.",
		Read:     "spawning",
	})
	if got := w.deposit(5); got != "bank/teller has 5" {
		f := story.Failure{
			Happened: "The bank received its first deposit.",
			Got:      got, Want: "bank/teller has 5",
			Lesson:    "Name the actors bank and teller, and spawn the teller with ctx so that it becomes the bank's child.",
			Otherwise: "The bank must forward every deposit, with its sender, to one child named teller.",
			Read:      "spawning",
		}.If(strings.HasSuffix(got, " has 5")) // a teller replied, under another name
		switch got {
		case "teller has 5":
			f.Misconception = "a-root-is-a-child"
		case "no reply":
			f.Misconception, f.Lesson = w.unanswered()
			f.Read = "forwarding"
		}
		s.Fatal(f)
	}
	return w
}

// unanswered finds out how far a deposit without a reply got.
func (w *world) unanswered() (misconception, lesson string) {
	switch {
	case w.anonymous.Load() > 0:
		return "send-keeps-the-sender", "The teller received the deposit without a sender, so its reply went nowhere. " +
			"ctx.Forward keeps the sender, and ctx.Send leaves it out."
	case w.deposits.Load() > 0:
		return "", "The teller received the deposit and replied to its sender, but the customer got no reply. " +
			"The deposit must keep the customer as its sender."
	case w.pointers.Load() > 0:
		return "", "The teller received a *Deposit, but it handles only a Deposit. A pointer and a value are different types."
	}
	w.Send(w.bank, &bank.Deposit{Amount: 5})
	if synctest.Wait(); w.pointers.Load()+w.deposits.Load() > 0 {
		return "a-pointer-matches-a-value", "The bank ignored the Deposit, but it does pass on a *Deposit. Customers send the " +
			"value, and a case for a pointer doesn't match a value."
	}
	return "", "The deposit never reached a teller. The bank must start one, and forward every Deposit to it."
}

// unlimited finds out why there is still a teller after four failures in 45s.
func (w *world) unlimited() (misconception, lesson string) {
	if w.stops.Load() > 0 {
		return "hires-another-teller", "The teller did stop, but another one took the deposit. The bank must not replace a " +
			"teller that has stopped."
	}
	<-time.After(time.Hour) // the earlier failures no longer count
	if w.restartsAtInterval(time.Second) == 3 {
		return "the-default-limit", "The limit of three applies to failures 1s apart, but not to failures 15s apart, so the " +
			"window is too short. Within sets it, and the default is 10s."
	}
	<-time.After(time.Hour)
	if w.stops.Load() == 0 && w.restartsAtInterval(0) == 3 {
		return "a-duration-is-in-seconds", "The limit of three applies to failures at one instant, but not to failures 1s apart, " +
			"so the window is far too short. Within is a time.Duration, in which 60 means 60ns."
	}
	return "", "The teller was never stopped, and more frequent failures don't stop it after three restarts " +
		"either. MaxRestarts in the bank's strategy sets that limit, and the default is 10."
}

// restartsAtInterval makes the teller panic twenty times, and returns how often it was restarted.
func (w *world) restartsAtInterval(d time.Duration) int32 {
	w.restarts.Store(0)
	for range 20 {
		w.Send(w.bank, bank.Deposit{Amount: corrupt})
		synctest.Wait()
		<-time.After(d)
	}
	return w.restarts.Load()
}

// deposit makes a deposit and describes the outcome.
func (w *world) deposit(amount int) string {
	w.s.Note("", "deposits %d", amount)
	reply, err := w.RequestFuture(w.bank, bank.Deposit{Amount: amount}, time.Second).Result()
	synctest.Wait() // lets the supervisor act
	switch failure, panicked := errors.AsType[*actor.PanicError](err); {
	case panicked:
		reply = fmt.Sprint("panic: ", failure.Value)
	case errors.Is(err, bank.ErrClosed):
		reply = "ErrClosed"
	case errors.Is(err, context.DeadlineExceeded):
		reply = "no reply"
	case errors.Is(err, actor.ErrNotDelivered):
		reply = "not delivered"
	case err != nil:
		reply = err
	}
	w.s.Note("bank", "%v", reply)
	return fmt.Sprint(reply)
}

// expect deposits 2, and fails the test with f unless the outcome is want. The outcome
// symptom is the evidence for f's misconception.
func (w *world) expect(want, symptom string, f story.Failure) {
	if f.Got, f.Want = w.deposit(2), want; f.Got != want {
		w.s.Fatal(f.If(f.Got == symptom))
	}
}

// crash makes the teller panic n times, 15 seconds apart.
func (w *world) crash(n int) {
	for range n {
		<-time.After(15 * time.Second)
		w.deposit(corrupt)
	}
}

func TestOpen_SpawnsOneTeller(t *testing.T) {
	story.Bubble(t, "The bank forwards every deposit to the same teller.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		w.expect("bank/teller has 7", "bank/teller has 2", story.Failure{
			Happened:  "The bank received deposits of 5 and 2.",
			Lesson:    "Spawn one teller when the bank starts, and keep its PID.",
			Otherwise: "The bank must forward every deposit, with its sender, to one child named teller.",
			Read:      "spawning",
		})
		if _, err := bank.Open(w.System, w.teller, w.vault); !s.Is(s.Did("Open again", err), actor.ErrNameTaken) {
			s.Fatal(story.Failure{Happened: "Open was called while a bank was running.", Got: fmt.Sprint(err), Want: actor.ErrNameTaken, Lesson: "Return the error from SpawnNamed.", Read: "spawning"})
		}
	})
}

func TestSupervisor_ResumesAfterInvalidAmount(t *testing.T) {
	story.Bubble(t, "A teller that panics with ErrInvalid keeps its state.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		w.deposit(invalid)
		w.expect("bank/teller has 7", "bank/teller has 2", story.Failure{
			Misconception: "supervises-itself",
			Happened:      "The teller had 5, panicked with ErrInvalid, and then received 2.",
			Lesson: "The teller lost its balance, so it was replaced instead of resumed. Check that the strategy is in the bank's " +
				"Props, and that Decide uses errors.Is.",
			Otherwise: "After a panic with ErrInvalid, the teller must keep its balance. After any other panic, a new teller must " +
				"start from 0, up to three times a minute.",
			Read: "supervising",
		})
	})
}

func TestSupervisor_RestartsAfterOtherPanics(t *testing.T) {
	story.Bubble(t, "After any other panic, the teller is restarted, up to three times in a minute.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		w.crash(3)
		w.expect("bank/teller has 2", "bank/teller has 7", story.Failure{
			Misconception: "resumes-everything",
			Happened:      "The teller had 5, panicked three times with a corrupt ledger, and then received 2.",
			Lesson:        "The teller continued with state that may be corrupt. Only a restart gives it a fresh start.",
			Otherwise: "After a panic with ErrInvalid, the teller must keep its balance. After any other panic, a new teller must " +
				"start from 0, up to three times a minute.",
			Read: "supervising",
		})
		<-time.After(20 * time.Second)
		w.crash(1)
		w.expect("bank/teller has 2", "ErrClosed", story.Failure{
			Happened:  "The teller panicked again, 65s after its first restart.",
			Lesson:    "Only the restarts of the last minute count. Check Within.",
			Otherwise: "Only the restarts of the last minute count, so the teller must be restarted and take the deposit.",
			Read:      "supervising",
		})
	})
}

func TestBank_ClosesWhenTellerStops(t *testing.T) {
	story.Bubble(t, "A fourth failure in a minute stops the teller, and the bank then replies with ErrClosed.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		w.crash(4)
		f := story.Failure{
			Happened: "The teller panicked four times in 45s, and then a deposit arrived.",
			Got:      w.deposit(2), Want: "ErrClosed",
			Otherwise: "After the fourth failure in a minute, the teller must stop, and the bank must reply to each deposit with " +
				"ErrClosed.",
			Read: "watching",
		}
		switch f = f.If(false); {
		case f.Got == f.Want:
			return
		case f.Got == "bank/teller has 2":
			f.Misconception, f.Lesson = w.unlimited()
			f.Read = "supervising"
		case f.Got == "not delivered" && w.TrySend(w.bank, "ping") != nil:
			f.Misconception, f.Lesson = "every-terminated-is-the-vault", "The bank stopped too. A parent also receives "+
				"Terminated for its children. Check how you tell those from the vault's."
		case f.Got == "not delivered":
			f.Misconception, f.Lesson = "forwards-to-the-dead", "The bank is running, but the deposit was not delivered. Check whether it goes to the teller that has stopped. Which message reported that?"
		}
		s.Fatal(f)
	})
}

func TestBank_StopsWithVault(t *testing.T) {
	story.Bubble(t, "The bank stops when the vault stops.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		s.Note("", "stops the vault")
		w.Stop(w.vault)
		synctest.Wait()
		w.expect("not delivered", "bank/teller has 7", story.Failure{
			Misconception: "terminated-comes-by-itself",
			Happened:      "The vault stopped, and then a deposit was sent to the bank.",
			Lesson: "The bank is still working. Check that it watches the vault, that a case matches " +
				"*actor.Terminated, and that it then stops itself.",
			Otherwise: "When the vault stops, the bank must stop too, so that the deposit is not delivered.",
			Read:      "watching",
		})

		s.Note("", "starts over, and passes Open a copy of the vault's PID")
		w = openWith(t, s, func(vault *actor.PID) *actor.PID { return actor.NewPID(vault.Address, vault.ID) })
		s.Note("", "stops the vault")
		w.Stop(w.vault)
		synctest.Wait()
		if got := w.deposit(2); got != "not delivered" {
			s.Fatal(story.Failure{
				Misconception: "one-pointer-per-actor",
				Happened:      "The bank stops with the vault, but not if Open got a copy of the vault's PID.",
				Got:           got, Want: "not delivered",
				Lesson: "Two different pointers can name the same actor. Check that you compare PIDs with Equal rather than ==.",
				Read:   "watching",
			})
		}
	})
}

// Supervision restores the actor, but not its state.
func TestLimitation_RestartLosesState(t *testing.T) {
	story.Bubble(t, "A restarted teller has forgotten the deposits that it accepted.", func(t *testing.T, s *story.Story) {
		w := open(t, s)
		w.deposit(corrupt)
		w.deposit(2)
	})
}
