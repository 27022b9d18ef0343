package bank_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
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
}

// open opens the bank and deposits 5. Its teller replies with its own ID and its total.
func open(t *testing.T, s *story.Story) *world {
	w := &world{System: actor.NewSystem(actor.WithLogger(s.Logger())), s: s}
	t.Cleanup(func() { _ = w.Shutdown(context.WithoutCancel(t.Context())) })
	w.vault = w.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
	w.teller = actor.PropsFromProducer(func() actor.Actor {
		total := 0
		return actor.ReceiveFunc(func(ctx actor.Context) {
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
	w.bank, err = bank.Open(w.System, w.teller, w.vault)
	s.Need(s.Did("Open", err), story.Failure{Happened: "Open failed on a new system.", Lesson: "Return the results of system.SpawnNamed.", Read: "spawning"})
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
			f.Lesson, f.Read = "Did the teller get the deposit together with its sender? ctx.Send leaves the sender out.", "forwarding"
		}
		s.Fatal(f)
	}
	return w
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
			f.Misconception, f.Lesson, f.Read = "the-default-limit", "There is still a teller. Set MaxRestarts and Within, and don't replace a teller that has stopped.", "supervising"
		case f.Got == "not delivered" && w.TrySend(w.bank, "ping") != nil:
			f.Misconception, f.Lesson = "every-terminated-is-the-vault", "The bank stopped too. A parent receives Terminated for its children, so check the Who field."
		case f.Got == "not delivered":
			f.Misconception, f.Lesson = "forwards-to-the-dead", "The bank forwarded the deposit to a teller that had stopped. Which message reported that?"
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
			Lesson:        "The bank is still working. The vault isn't its child, so it must call Watch, and then act on Terminated.",
			Otherwise:     "When the vault stops, the bank must stop too, so that the deposit is not delivered.",
			Read:          "watching",
		})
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
