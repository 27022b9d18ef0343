package cluster

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

func TestAddAttempt(t *testing.T) {
	var all []Attempt
	add := func(address string, at time.Duration, text string) {
		all = addAttempt(all, "", address, at, errors.New(text))
	}
	add("a:1", time.Second, "full")
	add("a:1", 2*time.Second, "full")
	add("", 3*time.Second, "gone")
	want := "; attempts: a:1 (2 times from 1s to 2s: full), lookup (at 3s)"
	if got := attemptsText(all, fmt.Errorf("final: %w", errors.New("gone"))); len(all) != 2 || got != want {
		t.Errorf("got %d attempts: %q; want 2: %q", len(all), got, want)
	}
	for i := range 100 {
		add("a:1", time.Minute, fmt.Sprint(i))
	}
	if len(all) != 16 || all[15].Err.Error() != "99" || all[0].Err.Error() != "84" {
		t.Errorf("%d attempts from %v to %v, want the last 16", len(all), all[0].Err, all[len(all)-1].Err)
	}
}

// A call with the kind and identity swapped fails immediately. A call to a kind whose
// only host is still joining is retried, even if its identity is the name of a kind.
func TestRequestError_WaitsForAHostThatJoins(t *testing.T) {
	members := []Member{{ID: "a", Kinds: []string{"user"}, Status: Up}, {ID: "b", Kinds: []string{"stats"}, Status: Joining}}
	for id, want := range map[Identity]bool{{"stats", "user"}: true, {"42", "user"}: false, {"42", "43"}: true} {
		e := RequestError{ID: id, Err: &NoHostError{ID: id, Members: members}}
		if got := e.transient(false); got != want {
			t.Errorf("transient for %s = %v, want %v: %v", id, got, want, &e)
		}
	}
}

func TestBackOff(t *testing.T) {
	busy := &actor.RejectedError{Reason: actor.ErrMailboxFull, RetryAfter: time.Minute}
	rows := []struct {
		name        string
		tries       int
		err         error
		until       time.Duration // 0 means no deadline
		least, most time.Duration
		cause       error
	}{
		{"first attempt", 1, actor.ErrNoActor, 0, 2500 * time.Microsecond, 5 * time.Millisecond, nil},
		{"fourth attempt", 4, actor.ErrNoActor, 0, 20 * time.Millisecond, 40 * time.Millisecond, nil},
		{"maximum backoff", 100, actor.ErrNoActor, time.Second, 125 * time.Millisecond, 250 * time.Millisecond, nil},
		{"RetryAfter is honored", 1, fmt.Errorf("busy: %w", busy), 0, time.Minute, time.Minute, nil},
		{"deadline comes first", 1, busy, time.Second, time.Second, time.Second, context.DeadlineExceeded},
	}
	for _, row := range rows {
		synctest.Test(t, func(t *testing.T) {
			begin, until := time.Now(), time.Time{}
			if row.until > 0 {
				until = begin.Add(row.until)
			}
			cause := backOff(t.Context(), until, row.tries, row.err, nil)
			if took := time.Since(begin); took < row.least || took > row.most || !errors.Is(cause, row.cause) {
				t.Errorf("%s: %v after %v, want %v after %v to %v", row.name, cause, took, row.cause, row.least, row.most)
			}
		})
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if cause := backOff(ended, time.Time{}, 100, actor.ErrNoActor, nil); !errors.Is(cause, context.Canceled) {
		t.Errorf("backOff with a canceled context = %v, want context.Canceled", cause)
	}
}
