package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net"
	"strings"
	"sync"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/diagnose"
	"github.com/protocluster/workshop/cmd/workshop/internal/learner"
	"github.com/protocluster/workshop/cmd/workshop/internal/misconception"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/cmd/workshop/internal/suite"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// openRoom serves the instructor's page until ctx is done.
func openRoom(ctx context.Context, a *app, args []string) error {
	address, fresh, rehearse := ":"+room.Port, false, 0
	var chosen *agenda.Agenda
	rest, err := flags("room", args, func(f *flag.FlagSet) {
		f.Func("agenda", "give the learners who join the agenda with this `name`, such as one-day", func(name string) error {
			loaded, err := agenda.Load(a.course, name)
			chosen = &loaded
			return err
		})
		f.StringVar(&address, "http", address, "`address` to listen on; without a host, all interfaces")
		f.BoolVar(&fresh, "new", false, "start an empty room with a new join code instead of restoring today's room")
		f.Func("rehearse", "preview the page with `n` simulated learners, on this machine only", func(text string) (err error) {
			rehearse, err = room.ParseLearnerCount(text)
			return err
		})
	})
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return usagef("room takes no arguments, got %q; learners join with \"go tool workshop join\"", rest[0])
	}
	if !strings.HasPrefix(address, ":") {
		if address, err = room.Address(address); err != nil {
			return usagef("-http: %v", err)
		}
	}
	if rehearse != 0 {
		return a.rehearse(ctx, address, rehearse)
	}
	if fresh {
		if err := room.Forget(a.course.Root); err != nil {
			return err
		}
	}
	r, err := room.Open(a.course)
	if err != nil {
		return err
	}
	if chosen != nil {
		r.SetAgenda(*chosen)
	}
	l, err := r.Listen(ctx, address)
	if err != nil {
		return err
	}
	a.term.Printf("The room is open. Show this page to the class:\n\n  %s\n\nIt displays the command that learners "+
		"run to join:\n\n  %s\n\n",
		r.Page(l), a.term.Paint(terminal.Bold, r.Line()))
	if others := room.Addresses(); len(others) > 1 && strings.HasPrefix(address, ":") {
		a.term.Println(a.term.Wrap("This machine has several addresses. If learners can't reach this one, try: go tool "+
			"workshop room -http "+others[1], "") + "\n")
	}
	a.term.Println("Press Ctrl-C to close the room. If you reopen it within 12 hours, its state is restored.")
	return r.Serve(ctx, l)
}

// rehearse serves a room of simulated learners on the loopback interface.
func (a *app) rehearse(ctx context.Context, address string, many int) error {
	r, err := room.Rehearsal(a.course)
	if err != nil {
		return err
	}
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		return err
	}
	l, err := r.Listen(ctx, net.JoinHostPort("127.0.0.1", port))
	if err != nil {
		return err
	}
	a.term.Printf("Previewing a room at %s\n", r.Page(l))
	a.term.Println("The learners are simulated, and an hour passes in two minutes. Press Ctrl-C to stop.")
	ctx, cancel := context.WithCancel(ctx)
	var play sync.WaitGroup
	var fault error
	play.Go(func() {
		fault = r.Rehearse(ctx, room.NewClient(nil), l.Addr().String(), many)
		cancel()
	})
	err = r.Serve(ctx, l)
	cancel()
	play.Wait()
	return errors.Join(fault, err)
}

// join joins an instructor's room.
func join(ctx context.Context, a *app, args []string) error {
	seat := 0
	rest, err := flags("join", args, func(f *flag.FlagSet) {
		f.IntVar(&seat, "seat", 0, "identify yourself by this seat `number` instead of a random color and animal")
	})
	if err != nil {
		return err
	}
	if len(rest) != 2 {
		return usagef("join needs the code and address shown by the instructor, for example: go tool workshop " +
			"join cedar47 192.168.1.5")
	}
	word, at := rest[0], rest[1]
	if strings.ContainsAny(word, ".:") && !strings.ContainsAny(at, ".:") {
		word, at = at, word
	}
	address, err := room.Address(at)
	if err != nil {
		return usagef("%v", err)
	}
	sign := ""
	if seat != 0 {
		if seat < 1 || seat > room.MaxSeat {
			return usagef("-seat must be from 1 to %d", room.MaxSeat)
		}
		sign = room.Seat(seat)
	}
	where, err := a.where()
	if err != nil {
		return err
	}
	j, err := room.NewClient(nil).Join(ctx, a.course.Root, word, address, sign, where)
	if err != nil {
		return joinError(err, word, at)
	}
	if !j.Agenda.IsZero() {
		if where, err = a.followRoom(ctx, j.Agenda); err != nil {
			return err
		}
	}
	text, err := json.Marshal(j.Record(where))
	if err != nil {
		return err
	}
	a.term.Printf("You joined the room anonymously as %s.\n\n", a.term.Paint(terminal.Bold, j.Sign))
	a.term.Printf("After each test run, only this record is sent to the instructor's machine:\n\n  %s\n\n", text)
	fmt.Fprint(a.term.Out, "  ask for help  go tool workshop hand\n  leave         go tool workshop leave (automatic after 12 hours)\n")
	return nil
}

// followRoom makes the learner follow the room's agenda, and reports the resulting position to the room.
func (a *app) followRoom(ctx context.Context, received agenda.Agenda) (room.Where, error) {
	if err := a.tracker.Follow(received.Adopt(a.course)); err != nil {
		return room.Where{}, err
	}
	printAgenda(a.term, a.course, received)
	where, err := a.where()
	if err == nil && a.room.Begin(ctx) {
		a.room.Report(ctx, where)
	}
	return where, err
}

// joinError turns an error from joining into a message that suggests a fix.
func joinError(err error, word, address string) error {
	switch {
	case errors.Is(err, room.ErrNoResponse):
		return fmt.Errorf("no response from %s; check the address that the instructor is showing. Both machines must "+
			"be on the same network, and some guest networks isolate their clients", address)
	case errors.Is(err, room.ErrNotRoom):
		return fmt.Errorf("the server at %s is not a workshop room; check the address that the instructor is showing", address)
	case errors.Is(err, room.ErrWrongCode):
		return fmt.Errorf("the room at %s rejected the code %q; check the code and address that the instructor is showing", address, word)
	case errors.Is(err, room.ErrBusy):
		return fmt.Errorf("the room at %s is receiving too many requests; retry in a minute", address)
	case errors.Is(err, room.ErrFull):
		return fmt.Errorf("the room at %s is full", address)
	case errors.Is(err, room.ErrUnknownExercise):
		return errors.New("the room does not recognize your current exercise; " +
			`you or the instructor may need to run "go tool workshop update"`)
	}
	return err
}

// leave leaves the room, after which nothing more is sent.
func leave(ctx context.Context, a *app, _ []string) error {
	j, err := room.NewClient(nil).Leave(ctx, a.course.Root)
	switch {
	case j == nil && err == nil:
		a.term.Println("You are not in a room.")
	case j == nil:
		return err
	default:
		a.term.Println("You left the room. Nothing more will be sent.")
		if err != nil {
			a.term.Println("The room could not be notified, so it will show you as inactive for a while.")
		}
	}
	return nil
}

// hand raises or lowers the learner's hand.
func hand(ctx context.Context, a *app, args []string) error {
	if len(args) > 1 || len(args) == 1 && args[0] != "down" {
		return usagef("use \"hand\" to raise your hand or \"hand down\" to lower it")
	}
	j, err := room.Load(a.course.Root)
	if err != nil {
		return err
	}
	if j == nil {
		return errors.New("you are not in a room; if your instructor has opened one, run the join command shown on its page")
	}
	up := len(args) == 0
	ahead, err := room.NewClient(nil).Hand(ctx, a.course.Root, j, up)
	switch {
	case err != nil && !up:
		return fmt.Errorf("could not notify the room (%w), so your hand is still raised; retry later", rootCause(err))
	case err != nil:
		return fmt.Errorf("could not notify the room (%w); raise your real hand instead", rootCause(err))
	case !up:
		a.term.Println("Your hand is down.")
	case ahead == 0:
		a.term.Printf("Your hand is raised, %s, and you're next. To lower it: go tool workshop hand down\n", a.term.Paint(terminal.Bold, j.Sign))
	default:
		a.term.Printf("Your hand is raised, %s, with %d ahead of you. "+
			"To lower it: go tool workshop hand down\n", a.term.Paint(terminal.Bold, j.Sign), ahead)
	}
	return nil
}

// where returns the learner's current position, to send when joining.
func (a *app) where() (room.Where, error) {
	e, err := a.tracker.Current()
	if err != nil {
		return room.Where{}, err
	}
	return a.at(e)
}

func (a *app) at(e *course.Exercise) (room.Where, error) {
	s, err := a.tracker.LoadState(e)
	if s == learner.Passed {
		return room.Where{Exercise: e.ID, State: room.Solved}, err
	}
	return room.Where{Exercise: e.ID, State: room.Working}, err
}

// notifyRoom reports a test result to the room, if the learner has joined one. It ignores
// errors, which must not interrupt the learner's work.
func (a *app) notifyRoom(ctx context.Context, r *suite.Result) {
	if !a.room.Begin(ctx) {
		return
	}
	where, err := a.at(r.Exercise)
	if err != nil {
		return
	}
	if v := diagnose.Of(r); v != nil {
		where.Mistake = string(v.Kind)
	} else if b, err := misconception.Match(r); err == nil && b != nil {
		where.Mistake = b.Misconception
	}
	a.room.Report(ctx, where)
}

// closeReporter prints a one-line notice if the last update did not reach the room.
func (a *app) closeReporter() {
	if err := a.room.Close(); err != nil {
		fmt.Fprintf(a.term.Stderr, "(Could not update the room: %s. You can ignore this, or run \"go tool workshop leave\".)\n",
			rootCause(err))
	}
}

// rootCause returns the room error that err wraps, without network details, or err itself
// if it wraps none.
func rootCause(err error) error {
	for _, known := range []error{
		room.ErrNoResponse, room.ErrNotRoom, room.ErrWrongCode, room.ErrUnknownExercise, room.ErrBusy, room.ErrFull,
	} {
		if errors.Is(err, known) {
			return known
		}
	}
	return err
}
