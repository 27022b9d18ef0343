package class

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
	"github.com/protocluster/workshop/cmd/workshop/internal/cli"
	"github.com/protocluster/workshop/cmd/workshop/internal/cmd/guide"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// Room serves the instructor's page until ctx is done.
func Room(ctx context.Context, a *cli.App, args []string) error {
	address, fresh, learners := ":"+room.Port, false, 0
	var chosen *agenda.Agenda
	rest, err := cli.ParseFlags("room", args, func(f *flag.FlagSet) {
		f.Func("agenda", "give the learners who join the agenda with this `name`, such as one-day", func(name string) error {
			loaded, err := agenda.Load(a.Course, name)
			chosen = &loaded
			return err
		})
		f.StringVar(&address, "http", address, "`address` to listen on; without a host, all interfaces")
		f.BoolVar(&fresh, "new", false, "start an empty room with a new join code instead of restoring today's room")
		f.Func("rehearse", "preview the page with `n` simulated learners, on this machine only", func(text string) (err error) {
			learners, err = room.ParseLearnerCount(text)
			return err
		})
	})
	if err != nil {
		return err
	}
	if len(rest) > 0 {
		return cli.Usagef("room takes no arguments, got %q; learners join with \"go tool workshop join\"", rest[0])
	}
	if !strings.HasPrefix(address, ":") {
		if address, err = room.Address(address); err != nil {
			return cli.Usagef("-http: %v", err)
		}
	}
	if learners != 0 {
		return rehearse(ctx, a, address, learners)
	}
	if fresh {
		if err := room.Forget(a.Course.Root); err != nil {
			return err
		}
	}
	r, err := room.Open(a.Course)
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
	a.Term.Printf("The room is open. Show this page to the class:\n\n  %s\n\nIt displays the command that learners "+
		"run to join:\n\n  %s\n\n",
		r.Page(l), a.Term.Paint(terminal.Bold, r.Line()))
	if others := room.Addresses(); len(others) > 1 && strings.HasPrefix(address, ":") {
		a.Term.Println(a.Term.Wrap("This machine has several addresses. If learners can't reach this one, try: go tool "+
			"workshop room -http "+others[1], "") + "\n")
	}
	a.Term.Println("Press Ctrl-C to close the room. If you reopen it within 12 hours, its state is restored.")
	return r.Serve(ctx, l)
}

// rehearse serves a room of simulated learners on the loopback interface.
func rehearse(ctx context.Context, a *cli.App, address string, many int) error {
	r, err := room.Rehearsal(a.Course)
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
	a.Term.Printf("Previewing a room at %s\n", r.Page(l))
	a.Term.Println("The learners are simulated, and an hour passes in two minutes. Press Ctrl-C to stop.")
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

// Join joins an instructor's room.
func Join(ctx context.Context, a *cli.App, args []string) error {
	seat := 0
	rest, err := cli.ParseFlags("join", args, func(f *flag.FlagSet) {
		f.IntVar(&seat, "seat", 0, "identify yourself by this seat `number` instead of a random color and animal")
	})
	if err != nil {
		return err
	}
	if len(rest) != 2 {
		return cli.Usagef("join needs the code and address shown by the instructor, for example: go tool workshop " +
			"join cedar47 192.168.1.5")
	}
	word, at := rest[0], rest[1]
	if strings.ContainsAny(word, ".:") && !strings.ContainsAny(at, ".:") {
		word, at = at, word
	}
	address, err := room.Address(at)
	if err != nil {
		return cli.Usagef("%v", err)
	}
	sign := ""
	if seat != 0 {
		if seat < 1 || seat > room.MaxSeat {
			return cli.Usagef("-seat must be from 1 to %d", room.MaxSeat)
		}
		sign = room.Seat(seat)
	}
	where, err := currentPosition(a)
	if err != nil {
		return err
	}
	j, err := room.NewClient(nil).Join(ctx, a.Course.Root, word, address, sign, where)
	if err != nil {
		return joinError(err, word, at)
	}
	if j.Agenda.IsZero() {
		err = a.Tracker.KeepCourse() // the class takes the complete course, so start must not choose the day
	} else {
		where, err = followRoom(ctx, a, j.Agenda)
	}
	if err != nil {
		return err
	}
	text, err := json.Marshal(j.Record(where))
	if err != nil {
		return err
	}
	a.Term.Printf("You joined the room anonymously as %s.\n\n", a.Term.Paint(terminal.Bold, j.Sign))
	a.Term.Printf("After each test run, only this record is sent to the instructor's machine:\n\n  %s\n\n", text)
	fmt.Fprint(a.Term.Out, "  ask for help  go tool workshop hand\n  leave         go tool workshop leave (automatic after 12 hours)\n")
	return nil
}

// followRoom makes the learner follow the room's agenda, and reports the resulting position to the room.
func followRoom(ctx context.Context, a *cli.App, received agenda.Agenda) (room.Where, error) {
	if err := a.Tracker.Follow(received.Adopt(a.Course)); err != nil {
		return room.Where{}, err
	}
	guide.PrintAgenda(a.Term, a.Course, received)
	where, err := currentPosition(a)
	if err == nil && a.Room.Begin(ctx) {
		a.Room.Report(ctx, where)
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

// Leave leaves the room, after which nothing more is sent.
func Leave(ctx context.Context, a *cli.App, _ []string) error {
	j, err := room.NewClient(nil).Leave(ctx, a.Course.Root)
	switch {
	case j == nil && err == nil:
		a.Term.Println("You are not in a room.")
	case j == nil:
		return err
	default:
		a.Term.Println("You left the room. Nothing more will be sent.")
		if err != nil {
			a.Term.Println("The room could not be notified, so it will show you as inactive for a while.")
		}
	}
	return nil
}

// Hand raises or lowers the learner's hand.
func Hand(ctx context.Context, a *cli.App, args []string) error {
	if len(args) > 1 || len(args) == 1 && args[0] != "down" {
		return cli.Usagef("use \"hand\" to raise your hand or \"hand down\" to lower it")
	}
	j, err := room.Load(a.Course.Root)
	if err != nil {
		return err
	}
	if j == nil {
		return errors.New("you are not in a room; if your instructor has opened one, run the join command shown on its page")
	}
	up := len(args) == 0
	ahead, err := room.NewClient(nil).Hand(ctx, a.Course.Root, j, up)
	switch {
	case err != nil && !up:
		return fmt.Errorf("could not notify the room (%w), so your hand is still raised; retry later", cli.RoomCause(err))
	case err != nil:
		return fmt.Errorf("could not notify the room (%w); raise your real hand instead", cli.RoomCause(err))
	case !up:
		a.Term.Println("Your hand is down.")
	case ahead == 0:
		a.Term.Printf("Your hand is raised, %s, and you're next. To lower it: go tool workshop hand down\n",
			a.Term.Paint(terminal.Bold, j.Sign))
	default:
		a.Term.Printf("Your hand is raised, %s, with %d ahead of you. "+
			"To lower it: go tool workshop hand down\n", a.Term.Paint(terminal.Bold, j.Sign), ahead)
	}
	return nil
}

// currentPosition returns the learner's current position, to send when joining.
func currentPosition(a *cli.App) (room.Where, error) {
	e, err := a.Tracker.Current()
	if err != nil {
		return room.Where{}, err
	}
	return a.RoomPosition(e)
}
