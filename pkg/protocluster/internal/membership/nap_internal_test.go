package membership

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"

	"github.com/protocluster/workshop/pkg/protocluster/internal/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/sealedview"
)

// restless is a Clock that advances on every reading, like a real one.
type restless struct{ now atomic.Int64 }

func (c *restless) Now() time.Duration    { return time.Duration(c.now.Add(int64(time.Microsecond))) }
func (c *restless) Asleep() time.Duration { return 0 }

// away is a Store that never responds.
type away struct{ Store }

func (away) Read(ctx context.Context) (Record, error) {
	<-ctx.Done()
	return Record{}, ctx.Err()
}

// ringing is an alarm whose set method always succeeds.
type ringing struct{ alarm }

func (ringing) set(time.Duration) bool { return true }

// The timer goroutine never sleeps past the next tick. Otherwise, every event would have
// to wake it.
func TestNapEndsWithTheNextTurn(t *testing.T) {
	m, err := New(Config{
		Name: "nap", Self: sealedview.Member{ID: "a", Address: "a:1"}, Store: away{}, Conflict: errors.New("conflict"),
		Host: struct{ Host }{}, Service: NewService(), Clock: new(restless),
		Dial:   func(string) (*grpc.ClientConn, error) { return nil, errors.New("away") },
		Verify: func(context.Context, string) error { return nil },
	})
	if err != nil {
		t.Fatal(err)
	}
	m.phase, m.tasks = running, background.NewTasks(t.Context())
	for range 10 {
		m.tick(ringing{})
		if m.mu.Lock(); m.nap > m.due() {
			t.Errorf("timer sleeps until %v, but the next tick is at %v", m.nap, m.due())
		}
		m.mu.Unlock()
	}
	if err := m.tasks.Stop(t.Context()); err != nil {
		t.Error(err)
	}
}
