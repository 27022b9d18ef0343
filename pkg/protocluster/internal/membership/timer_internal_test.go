package membership

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// tickingClock is a Clock that advances on every reading, like a real one.
type tickingClock struct{ now atomic.Int64 }

func (c *tickingClock) Now() time.Duration    { return time.Duration(c.now.Add(int64(time.Microsecond))) }
func (c *tickingClock) Asleep() time.Duration { return 0 }

// blockedStore is a Store that never responds.
type blockedStore struct{ Store }

func (blockedStore) Read(ctx context.Context) (Record, error) {
	<-ctx.Done()
	return Record{}, ctx.Err()
}

// fakeAlarm is an alarm whose set method always succeeds.
type fakeAlarm struct{ alarm }

func (fakeAlarm) set(time.Duration) bool { return true }

// The timer goroutine never sleeps past the next tick. Otherwise, every event would have
// to wake it.
func TestTimer_WakesByNextTick(t *testing.T) {
	m, err := New(Config{
		Name: "nap", Self: sealedview.Member{ID: "a", Address: "a:1"}, Store: blockedStore{}, Conflict: errors.New("conflict"),
		Host: struct{ Host }{}, Service: NewService(), Clock: new(tickingClock),
		Dial:   func(string) (*grpc.ClientConn, error) { return nil, errors.New("away") },
		Verify: func(context.Context, string) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	m.phase, m.tasks = running, background.NewTasks(t.Context())
	for range 10 {
		m.tick(fakeAlarm{})
		if m.mu.Lock(); m.wakeAt > m.due() {
			t.Errorf("timer sleeps until %v, but the next tick is at %v", m.wakeAt, m.due())
		}
		m.mu.Unlock()
	}
	if err := m.tasks.Stop(t.Context()); err != nil {
		t.Error(err)
	}
}
