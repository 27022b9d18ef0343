package once_test

import (
	"context"
	"errors"
	"fmt"
	"hash/fnv"
	"math/rand/v2"
	"sync"
	"testing/synctest"
	"time"

	once "github.com/protocluster/workshop/chapters/chapter3/05_once"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// advance advances the clock by d and waits for all goroutines to block. It duplicates
// testkit.Advance, because importing testkit would quadruple the size of the test binary.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// withdraw is a message that withdraws an amount from an account.
type withdraw int

// account is a fake remote actor that uses the learner's Window.
type account struct {
	s      *story.Story
	window *once.Window

	mu       sync.Mutex // serializes requests, as a mailbox would
	balance  int
	executed int
}

func newAccount(s *story.Story, balance int) *account {
	return &account{s: s, window: once.NewWindow(), balance: balance}
}

// execute makes a withdrawal and returns the new balance, or an error if the funds are
// insufficient.
func (a *account) execute(message any) any {
	a.executed++
	amount, _ := message.(withdraw)
	if int(amount) > a.balance {
		return fmt.Errorf("insufficient funds: balance is %d", a.balance)
	}
	a.balance -= int(amount)
	return fmt.Sprint("paid; left: ", a.balance)
}

// handle passes one copy of a request through the window.
func (a *account) handle(r once.Request) (any, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	reply, err := a.window.Handle(r, a.execute)
	a.s.NoteTo("account", r.Client, "%s's request %d: %v; %d left", r.Client, r.Number, map[bool]any{true: reply, false: err}[err == nil], a.balance)
	return reply, err
}

// must is like handle, but fails the test on an error.
func (a *account) must(r once.Request) any {
	reply, err := a.handle(r)
	a.s.Need(err, story.Failure{Happened: fmt.Sprintf("Handle rejected request %d, which the client is still waiting for.", r.Number), Lesson: "Only requests numbered below Oldest have expired.", Read: "deduplicating"})
	return reply
}

var errNoAnswer = errors.New("timed out")

// network drops, duplicates and delays messages between the clients and an account. The
// fate of each attempt depends only on the seed, the request and the attempt number.
type network struct {
	seed    uint64
	account *account

	mu       sync.Mutex
	attempts map[string]int
}

func (n *network) send(ctx context.Context, r once.Request) (any, error) {
	key := fmt.Sprint(r.Client, r.Number, r.Message)
	n.mu.Lock()
	n.attempts[key]++
	h := fnv.New64a()
	fmt.Fprint(h, key, n.attempts[key])
	n.mu.Unlock()
	rng := rand.New(rand.NewPCG(n.seed, h.Sum64()))
	travel := func() time.Duration { return time.Duration(1 + rng.IntN(int(10*time.Millisecond))) }
	answers := make(chan any, 2)
	for range rng.IntN(3) { // deliver zero, one or two copies
		late := travel()
		if rng.IntN(4) == 0 {
			late += 300 * time.Millisecond
		}
		lost := rng.IntN(3) == 0
		time.AfterFunc(late, func() {
			if reply, err := n.account.handle(r); err == nil && !lost {
				answers <- reply
			}
		})
	}
	select {
	case reply := <-answers:
		return reply, nil
	case <-time.After(25 * time.Millisecond):
		return nil, errNoAnswer
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
