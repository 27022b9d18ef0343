package main

import (
	"context"
	"fmt"
	"log"
	"math/rand/v2"
	"time"

	"github.com/protocluster/workshop/chapters/chapter4/wholenode/whole"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A user counts its messages in memory.
type user struct {
	id         whole.Identity
	host       *env
	activation uint64
	count      int
}

func (e *env) startUser(id whole.Identity) whole.Actor {
	log.Printf("%s starts here", id)
	return &user{id: id, host: e, activation: rand.Uint64()}
}

func (u *user) Receive(message string) string {
	u.count++
	u.host.lab.Report(wholewire.Event{Kind: wholewire.Answered, Activation: u.activation, Count: u.count})
	return fmt.Sprintf("%s on %s: %s %d", u.id, u.host.Self(), message, u.count)
}

func (u *user) Stop() {
	u.host.lab.Work.Pass()
	log.Printf("%s stops here", u.id)
}

// visit calls id once a second. It returns only if Call is still a stub.
func (e *env) visit(ctx context.Context, member *whole.Member, id whole.Identity) error {
	timeout := 15 * time.Second
	if e.lab.Name != "" {
		timeout = 2 * time.Second // the lab waits for a resumed member's calls to end
	}

	for ticks := time.Tick(time.Second); ; <-ticks {
		e.lab.Work.Pass()
		attempt, cancel := context.WithTimeout(ctx, timeout)
		reply, err := member.Call(attempt, id, "visit")
		cancel()

		switch {
		case todo.Is(err):
			return err
		case err != nil:
			log.Printf("the call to %s failed: %v", id, err)
			e.lab.Report(wholewire.Event{Kind: wholewire.Called, Error: fmt.Sprintf("%.100q", err)})
		default:
			log.Print(reply)
			e.lab.Report(wholewire.Event{Kind: wholewire.Called})
		}
	}
}
