package activation

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

var errDown = errors.New("the storage is down")

func TestStartFailures(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Failures
		tries := func(d time.Duration) (n int) {
			for begin := time.Now(); time.Since(begin) < d; n++ {
				if err := s.Wait(t.Context(), Identity{"user", "a"}, s.Seq()); err != nil {
					t.Fatalf("wait = %v, want nil", err)
				}
				s.add(Identity{"user", "a"}, errDown)
			}
			return n
		}
		if got := tries(5 * time.Second); got < 8 || got > 14 {
			t.Errorf("got %d attempts in 5s, want a backoff that grows to 1s", got)
		}
		if pause, cause := s.Last(Identity{"user", "b"}); pause != 0 || cause != nil {
			t.Errorf("last for another identity = %v, %v, want 0, nil", pause, cause)
		}
		<-time.After(time.Minute)
		if pause, cause := s.Last(Identity{"user", "a"}); pause != 0 || cause != nil {
			t.Errorf("last after a minute = %v, %v, want 0, nil", pause, cause)
		}
		if got := tries(100 * time.Millisecond); got < 3 {
			t.Errorf("got %d attempts in 100ms after a quiet minute, want the backoff to have been reset", got)
		}
	})
}

// Of several waiting callers, one attempts the start and the others get its result.
func TestStartFailures_AreShared(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Failures
		s.add(Identity{"user", "a"}, errDown)
		id, since, waiting := Identity{"user", "a"}, s.Seq(), make(chan error)
		go func() { waiting <- s.Wait(t.Context(), id, since) }()
		synctest.Wait()
		s.add(id, errDown) // another caller's attempt fails before this one has resumed
		if during, after := <-waiting, s.Wait(t.Context(), id, since); !errors.Is(during, errDown) || !errors.Is(after, errDown) {
			t.Errorf("Wait = %v and %v, want both callers to share the failure", during, after)
		}
		if err := s.Wait(t.Context(), id, s.Seq()); err != nil {
			t.Errorf("Wait = %v for a new caller, want it to make the next attempt", err)
		}
	})
}

// A caller whose deadline is before the end of the backoff gets the last error
// immediately.
func TestStartFailures_WaitReturnsLastError(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Failures
		s.add(Identity{"user", "a"}, errDown)
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		begin := time.Now()
		if err := s.Wait(ctx, Identity{"user", "a"}, s.Seq()); !errors.Is(err, errDown) || time.Since(begin) > 0 {
			t.Errorf("wait = %v after %v, want the start error immediately", err, time.Since(begin))
		}
	})
}

func TestStartFailures_Expire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Failures
		for i := range 10000 {
			s.add(Identity{"user", fmt.Sprint(i)}, errDown)
			<-time.After(100 * time.Millisecond)
		}
		if got := len(s.records); got > 200 {
			t.Errorf("kept %d records, want only the most recent", got)
		}
	})
}

// A caller that was waiting before a start failed gets that error and triggers no new
// start. A later caller does trigger one.
func TestStartFailures_ReachEarlierCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		id, other := Identity{"user", "a"}, Identity{"user", "b"}
		kind := &Kind{Name: "user", Props: actor.PropsFromFunc(func(actor.Context) {})}
		all := &Table{active: make(map[Identity]*Activation), Kinds: map[string]*Kind{"user": kind}}
		before := all.Failures.Seq()
		all.Failures.add(id, errDown)
		after := all.Failures.Seq()
		for _, row := range []struct {
			id    Identity
			since FailureSeq
			want  error
		}{{id, before, errDown}, {id, after, nil}, {other, before, nil}, {other, after, nil}} {
			if got := all.Failures.errorSince(row.id, row.since); got != row.want { //nolint:errorlint // the exact error is expected
				t.Errorf("since(%s, %d) = %v, want %v", row.id, row.since, got, row.want)
			}
		}
		began := time.Now()
		if err := all.Failures.Wait(t.Context(), id, before); !errors.Is(err, errDown) || time.Since(began) > 0 {
			t.Errorf("wait = %v after %v, want the start error immediately", err, time.Since(began))
		}
		if c, err := all.Begin(id, before, nil, actor.Token{}); c.New || !errors.Is(err, errDown) {
			t.Errorf("begin = %v, %v, want the start error", c.New, err)
		}
		if c, err := all.Begin(id, after, nil, actor.Token{}); !c.New || err != nil {
			t.Errorf("begin for a later caller = %v, %v, want a new start", c.New, err)
		}
		all.Failures.add(other, errStoppedEarly)
		if err := all.Failures.errorSince(other, after); err != nil {
			t.Errorf("since = %v, want nil because the actor did start", err)
		}
	})
}

func TestStartFailures_AreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var s Failures
		for i := range 200_000 {
			s.add(Identity{"user", fmt.Sprint(i)}, errDown)
		}
		if got := len(s.records); got > maxStartFailures {
			t.Errorf("kept %d records, want at most %d", got, maxStartFailures)
		}
	})
}
