package stalls_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const (
	grains         = 6
	leaver, client = 1, 2      // node numbers
	perSender      = 1_000_000 // a message is its sender's number times this, plus its own
)

// A trouble is a way in which the store fails.
type trouble string

const (
	outage  trouble = "outage"
	lock    trouble = "lock"
	silence trouble = "silence" // calls time out
)

// A scene is a cluster of two members and a client, whose grains record the messages that they get.
type scene struct {
	*testkit.Cluster

	store *lockable
	kind  cluster.Kind
	log   logBuffer

	quiet   atomic.Bool
	sending sync.WaitGroup

	numbers  atomic.Int64 // of the messages, in the order in which they are sent
	accepted [grains]atomic.Int64
}

// Ledger is the state of a grain.
type Ledger struct {
	Got       []int64
	Reminders int
}

func receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *wrapperspb.Int64Value:
		l := state.Of[Ledger](ctx)
		l.Got = append(l.Got, m.GetValue())
	case *wrapperspb.BoolValue:
		if m.GetValue() {
			state.Remind(ctx, state.Reminder{Every: time.Second})
		}
		ctx.Respond(m)
	case *state.Reminder:
		state.Of[Ledger](ctx).Reminders++
	}
}

// play runs f in a scene whose grains are active.
func play(t *testing.T, reminders bool, opts []cluster.KindOption, f func(t *testing.T, s *scene)) {
	t.Helper()
	s := &scene{store: &lockable{Store: memory.New()}}
	opts = append([]cluster.KindOption{state.Durable(s.store, state.Type[Ledger]{})}, opts...)
	s.kind = cluster.NewKind("ledger", actor.PropsFromFunc(receive), opts...)

	testkit.Run(t, 2, func(t *testing.T, c *testkit.Cluster) {
		s.Cluster = c
		defer s.repair()
		defer s.stopSending()
		c.AddClient()
		c.Network.Shape(testkit.Link{Latency: time.Millisecond})
		for i := range grains {
			_, err := cluster.Request[any](t.Context(), c.Node(0).Cluster, s.id(i), wrapperspb.Bool(reminders))
			require.NoError(t, err)
		}
		testkit.Advance(3 * time.Second)
		f(t, s)
	}, testkit.WithLookup(partition.New()), testkit.WithKinds(s.kind), testkit.WithClusterLogger(slog.New(slog.NewTextHandler(&s.log, nil))))
}

func (s *scene) id(i int) cluster.Identity { return s.kind.ID(fmt.Sprint(i)) }

// keepSending makes node n send numbered messages to every grain, until stopSending is called or the node has left.
func (s *scene) keepSending(n int) {
	node := s.Node(n).Cluster
	s.quiet.Store(false)
	for i := range grains {
		s.sending.Go(func() {
			for !s.quiet.Load() {
				m := int64(n*perSender) + s.numbers.Add(1)
				if cluster.Send(context.Background(), node, s.id(i), wrapperspb.Int64(m)) == nil {
					s.accepted[i].Add(1)
				}
				<-time.After(330 * time.Millisecond)
			}
		})
	}
}

func (s *scene) stopSending() {
	s.quiet.Store(true)
	s.sending.Wait()
}

func (s *scene) cause(what trouble) {
	switch what {
	case outage:
		s.store.Down(nil)
	case lock:
		s.store.locked.Store(true)
	case silence:
		s.store.Slow(time.Hour)
	}
}

func (s *scene) repair() {
	s.store.Up()
	s.store.Slow(0)
	s.store.locked.Store(false)
	s.Agent.Store().Heal()
}

// leave makes a member leave within the given time.
func (s *scene) leave(within time.Duration) error {
	ctx, cancel := context.WithTimeout(context.Background(), within)
	defer cancel()
	return s.Node(leaver).Leave(ctx)
}

// check lets the cluster settle, and checks that each grain has saved its messages in order, except for at most mayLose. It
// returns the number of messages that are missing.
func (s *scene) check(t *testing.T, mayLose int) (lost int) {
	t.Helper()
	testkit.Advance(5 * time.Second)
	s.stopSending()
	testkit.Advance(20 * time.Second)

	for i := range grains {
		record, err := s.store.Load(t.Context(), s.id(i), actor.Token{})
		require.NoError(t, err)
		var l Ledger
		require.NoError(t, json.Unmarshal(record.State.JSON, &l))

		next := make(map[int64]int64)
		for _, m := range l.Got {
			if !assert.GreaterOrEqual(t, m, next[m/perSender], "grain %d has a message out of order, or twice", i) {
				break
			}
			next[m/perSender] = m + 1
		}
		missing := int(s.accepted[i].Load()) - len(l.Got)
		assert.LessOrEqual(t, missing, mayLose, "messages that grain %d has lost, of %d", i, s.accepted[i].Load())
		lost += missing
	}
	return lost
}

// A lockable is a store in which another transaction can lock the rows of all identities.
type lockable struct {
	*memory.Store

	locked atomic.Bool
}

var errLocked = wire.StoreError(fmt.Errorf("%w: %w", wire.ErrRowLocked, actor.ErrNotDelivered))

func (s *lockable) Load(ctx context.Context, id cluster.Identity, token actor.Token) (driver.Record, error) {
	if claims := token != (actor.Token{}); claims && s.locked.Load() {
		return driver.Record{}, errLocked
	}
	return s.Store.Load(ctx, id, token)
}

func (s *lockable) Save(ctx context.Context, c *driver.Change) error {
	if s.locked.Load() {
		return errLocked
	}
	return s.Store.Save(ctx, c)
}

// A logBuffer collects the logs of all nodes.
type logBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *logBuffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}
