package wallet_test

import (
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"sync"
	"testing"
	"time"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/exercises_test/internal/hang"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
)

const (
	oldAge     = 10100 // deposits; more than the constants at which a wallet is likely to forget IDs
	maxShrinks = 20    // after that many, a wallet has shown how it drops IDs
)

// retriesInOldAge searches a much longer life than lateRetries does. Encoding a growing state after each deposit would
// take too long, so it retries only when the state has shrunk, and at the end.
func retriesInOldAge(t *testing.T) *world {
	t.Helper()
	if testing.Short() {
		return nil
	}
	life := longLife(t)
	for age := lifetime; age < len(life); age++ {
		if life[age].data == nil {
			continue
		}
		if w := retryRecent(t, life[:age+1], age == len(life)-1); w != nil {
			return w
		}
	}
	return nil
}

// pauseInOldAge pauses a member at the end of a long life, when a wallet that bounds its state has reached that bound.
func pauseInOldAge(t *testing.T) *world {
	t.Helper()
	if testing.Short() {
		return nil
	}
	life := longLife(t)
	if len(life) == 0 || life[len(life)-1].data == nil {
		return nil
	}

	now := life[len(life)-1]
	return simulate(t, func(w *world) {
		story.Advance(now.at)
		w.store.data, w.sent, w.total = now.data, now.total, now.total
		text := fmt.Sprintf("has saved %d deposits, which add up to %d", len(life), now.total)
		w.note(trace.Event{Lane: w.owner.name, Text: text}, w.owner.name+" "+text)
		w.pauseDuring(d2, func(*attempt) { w.deposit(d1) })
	})
}

// grown is the result of longLife, which two rounds need.
var grown struct {
	once sync.Once
	life []snapshot
}

func longLife(t *testing.T) []snapshot {
	t.Helper()
	grown.once.Do(func() { simulate(t, func(w *world) { grown.life = growOld(w.owner.ctx) }) })
	return grown.life
}

// growOld makes deposits on one activation, without any fault. Only the snapshots that are worth a retry have data.
// Its store differs from a real one, so an error only ends the life: the retries are what is judged.
func growOld(ctx context.Context) (life []snapshot) {
	began, st := time.Now(), new(plainStore)
	active, err := wallet.Activate(ctx, st)
	if err != nil {
		return nil
	}
	var total int64
	for shrinks := 0; len(life) < oldAge && shrinks < maxShrinks; {
		hang.Progress()
		d := other(len(life))
		st.begin(len(life) == oldAge-1)
		if total += d.Amount; !acknowledges(ctx, active, d, total) {
			break
		}
		life = append(life, snapshot{st.snapshot(), time.Since(began), total})
		if len(life) > lifetime && st.snapshot() != nil {
			shrinks++
		}
	}
	return life
}

func acknowledges(ctx context.Context, active *wallet.Wallet, d wallet.Deposit, want int64) bool {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	balance, err := active.Deposit(ctx, d)
	return err == nil && balance == want
}

// A plainStore is the store of a single activation. It keeps the state as it is, and encodes it only for a snapshot.
type plainStore struct {
	mu     sync.Mutex
	state  wallet.State
	size   int
	encode bool   // the current deposit needs a snapshot
	data   []byte // that snapshot
}

// begin is called before each deposit.
func (st *plainStore) begin(encode bool) {
	st.mu.Lock()
	defer st.mu.Unlock()
	st.encode, st.data = encode, nil
}

func (st *plainStore) snapshot() []byte {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.data
}

func (st *plainStore) Load(context.Context) (wallet.State, error) {
	st.mu.Lock()
	defer st.mu.Unlock()
	return st.state, nil
}

func (st *plainStore) Save(_ context.Context, next wallet.State) (err error) {
	<-time.After(2 * storeLatency)
	st.mu.Lock()
	defer st.mu.Unlock()
	size := countElements(reflect.ValueOf(next))
	// A wallet that drops one ID for each new one doesn't count as shrinking.
	if st.encode = st.encode || size < st.size-maxDistance; st.encode {
		st.data, err = json.Marshal(next)
	}
	st.state, st.size = next, size
	return err
}

// countElements returns the total length of the strings, slices and maps in v, without looking into them.
func countElements(v reflect.Value) (n int) {
	switch v.Kind() {
	case reflect.String, reflect.Slice, reflect.Map:
		return v.Len()
	case reflect.Pointer, reflect.Interface:
		return countElements(v.Elem())
	case reflect.Struct:
		for field, value := range v.Fields() {
			if field.IsExported() || field.Anonymous {
				n += countElements(value)
			}
		}
	default:
	}
	return n
}
