package once_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	once "github.com/protocluster/workshop/chapters/chapter3/05_once"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// lossy is a network between one client and an account. On average, it drops a third of
// the requests, duplicates a third, and drops a third of the replies.
type lossy struct {
	*account
	r              *rand.Rand
	sent, received int
}

func (n *lossy) send(ctx context.Context, r once.Request) (any, error) {
	n.sent++
	answers := make(chan any, 2)
	for range n.r.IntN(3) {
		lost := n.r.IntN(3) == 0
		time.AfterFunc(time.Duration(1+n.r.IntN(int(10*time.Millisecond))), func() {
			n.mu.Lock()
			n.received++
			n.mu.Unlock()
			if reply, err := n.handle(r); err == nil && !lost {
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

func TestPrice(t *testing.T) {
	price.Tag(t, "Make 200 payments in sequence over a network that drops, duplicates and delays messages.",
		func(t *testing.T, s *story.Story, r *rand.Rand) []price.Cost {
			const payments = 200
			n := &lossy{account: newAccount(s, payments), r: r}
			client := once.NewClient("Ann", n.send)
			for range payments {
				_, err := client.Do(t.Context(), withdraw(1))
				s.Need(err, story.Failure{Happened: "Do gave up, although ctx had no deadline."})
			}
			advance(time.Second) // let messages in flight arrive
			return []price.Cost{
				{
					What: "requests sent", Is: int64(n.sent), Least: payments, Why: "Each request must be sent at least once.",
					Source: "When no reply arrives in time, the client can't tell whether the request or the reply was lost, so it retries.",
				},
				{
					What: "duplicates received", Is: int64(n.received - n.executed), Least: 0, Why: "A perfect network would deliver none.",
					Source: "The network duplicated these requests, or their replies were lost. Without deduplication, each would be an extra payment.",
				},
			}
		})
}
