package wallet_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/hang"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

const notShared = "Members are separate processes, which share neither variables nor locks."

// lockLimit is how long a deposit may be blocked before the test suspects a shared lock.
const lockLimit = time.Second

// shared is the result of sharedState. A package variable outlives a test, so only the first search can be trusted.
var shared struct {
	once  sync.Once
	world *world
}

// sharedState searches for signs that activations share a variable or a lock. All simulated members
// run in one process, so the other searches would misjudge such a wallet.
func sharedState(t *testing.T) *world {
	t.Helper()
	shared.once.Do(func() {
		// Every wallet below gets these deposits in this order, so only the presence of another can change its results.
		x, y, z := wallet.Deposit{ID: "x", Amount: 1}, wallet.Deposit{ID: "y", Amount: 2}, wallet.Deposit{ID: "z", Amount: 4}
		if simulate(t, func(w *world) { w.deposit(x); w.deposit(y); w.deposit(z) }).failure != nil {
			return // round 1 explains this
		}
		if sharesLock() {
			shared.world = blame(new(world), "a-lock-stops-other-members", "While one member was paused, another could not finish a deposit.",
				"Only the store can stop a member's write.")
			return
		}
		var second *world
		first := simulate(t, func(w *world) {
			second = newWorld()
			defer second.end()
			w.deposit(x)
			w.deposit(y)
			second.deposit(x)
			w.deposit(z)
			second.deposit(y)
			second.deposit(z)
		})
		for _, w := range []*world{first, second} {
			if w.failure != nil {
				shared.world = blame(w, "members-share-variables",
					w.failure.Happened+" The same deposits had succeeded in another wallet, with a separate store.",
					"Keep what one activation needs in Wallet, and what the next one needs in State.")
				return
			}
		}
	})
	return shared.world
}

// blame makes w fail with the rule about package-level state. It claims that there is such state only if the source shows it.
func blame(w *world, misconception, observed, advice string) *world {
	culprit := "Check whether your code has package-level state."
	if names := packageVariables(); names != "" {
		culprit = fmt.Sprintf("Your code has package-level state: %s.", names)
	}
	f := story.Failure{Misconception: misconception, Happened: observed + " " + culprit, Lesson: notShared + " " + advice}
	if w.failure != nil {
		f.Got, f.Want = w.failure.Got, w.failure.Want
	}
	w.fail(f)
	return w
}

// sharesLock reports whether a member that is held at a call to its store blocks another member. It runs in real time,
// because a bubble's clock stops while a goroutine waits for a mutex.
func sharesLock() bool {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	deposit := func(id string, l *plainLink) <-chan struct{} {
		done := make(chan struct{})
		go func() { // leaked if the wallet never returns
			defer story.Done(done)
			_, _ = newMember(l).deposit(ctx, wallet.Deposit{ID: id, Amount: 1})
		}()
		return done
	}
	for i, p := range []point{beforeLoad, beforeSave} {
		held, release := make(chan struct{}), make(chan struct{})
		hold := sync.OnceFunc(func() { close(held); <-release })
		first := deposit(fmt.Sprint("held", i), &plainLink{newStore(), p, hold})
		select {
		case <-held:
		case <-first:
		case <-time.After(time.Minute):
		}
		second := deposit(fmt.Sprint("free", i), &plainLink{store: newStore()})
		blocked := !hang.Wait(second, lockLimit)
		if close(release); blocked {
			return hang.Wait(second, lockLimit/10)
		}
		hang.Wait(first, lockLimit)
	}
	return false
}

// A plainLink connects a member to a store of its own, and calls hold at one point.
type plainLink struct {
	store *store
	point point
	hold  func()
}

func (l *plainLink) reach(p point) error {
	if p == l.point {
		l.hold()
	}
	return nil
}

func (l *plainLink) load() ([]byte, error) { return l.store.load(""), nil }

func (l *plainLink) save(data []byte) error {
	_, err := l.store.save("", data)
	return err
}
