package deepcopy

import (
	"context"
	"errors"
	"math/big"
	"net/netip"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

func TestDetach(t *testing.T) {
	type line struct{ Counts map[string][]int }
	type order struct {
		Lines  []*line
		Extra  any
		Note   *wrapperspb.StringValue
		Placed time.Time
		Err    error
		count  int
	}
	live := &order{[]*line{{map[string][]int{"tea": {1}}}}, []string{"a"}, wrapperspb.String("a"), time.Now(), errors.New("a"), 1}
	reply := Copy(live)
	live.Lines[0].Counts["tea"][0], live.Extra.([]string)[0], live.Note.Value, live.count = 2, "b", "b", 2
	got := reply.(*order)
	assert.Equal(t, []any{1, []string{"a"}, "a", 1}, []any{got.Lines[0].Counts["tea"][0], got.Extra, got.Note.GetValue(), got.count})
	assert.Same(t, live.Err, got.Err)
}

func TestDetach_CopiesUnexportedFields(t *testing.T) {
	type cart struct {
		items map[string]int
		total *big.Int
		at    *time.Time
	}
	live := cart{map[string]int{"tea": 1}, big.NewInt(5), new(time.Unix(1, 0))}
	got := Copy(live).(cart)
	assert.Equal(t, live, got)
	live.items["tea"], *live.at = 2, time.Time{}
	live.total.SetInt64(6)
	assert.Equal(t, cart{map[string]int{"tea": 1}, big.NewInt(5), new(time.Unix(1, 0))}, got)
}

func TestDetach_CopiesCyclesAndLongChains(t *testing.T) {
	type ring struct{ Next *ring }
	first := new(ring)
	last := first
	for range 99 {
		last.Next = new(ring)
		last = last.Next
	}
	last.Next = first
	copied := Copy(first).(*ring)
	at := copied
	for range 100 {
		assert.NotSame(t, first, at)
		first, at = first.Next, at.Next
	}
	assert.Same(t, copied, at)
}

func TestDetach_UnlocksACopy(t *testing.T) {
	type locked struct {
		sync.Mutex
		Items []int
	}
	live := &locked{Items: []int{1}}
	live.Lock()
	defer live.Unlock()
	got := Copy(live).(*locked)
	live.Items[0] = 2
	assert.Equal(t, &locked{Items: []int{1}}, got)
}

func TestDetach_KeepsWhatHasAnIdentity(t *testing.T) {
	type connection struct{ done chan int }
	type session struct {
		Conn    *connection
		Zone    *time.Location
		Addr    netip.Addr
		Context context.Context
		Counter *int `remote:"-"`
	}
	live := session{&connection{make(chan int)}, time.UTC, netip.IPv6Loopback(), t.Context(), new(int)}
	assert.True(t, live == Copy(live)) //nolint:testifylint // compares the pointers
}

func TestDetach_KeepsATypeThatEmbedsAMessage(t *testing.T) {
	type annotated struct {
		*wrapperspb.StringValue

		Note string
	}
	live := &annotated{wrapperspb.String("a"), "note"}
	one, list := Copy(live), Copy([]*annotated{live})
	live.Value = "b"
	for _, got := range []*annotated{one.(*annotated), list.([]*annotated)[0]} {
		assert.Equal(t, "a note", got.GetValue()+" "+got.Note)
	}
}

func TestDetach_CopiesTheContentsOfASyncMap(t *testing.T) {
	type sets struct {
		Lock    sync.Locker
		inline  sync.Map  `json:"-"`
		pointer *sync.Map `json:"-"`
	}
	live, counts := &sets{Lock: new(sync.Mutex), pointer: new(sync.Map)}, []int{1}
	live.inline.Store("tea", counts)
	live.pointer.Store("tea", counts)
	got := Copy(live).(*sets)
	counts[0] = 2
	live.inline.Clear()
	live.pointer.Clear()
	for _, m := range []*sync.Map{&got.inline, got.pointer} {
		value, _ := m.Load("tea")
		assert.Equal(t, []int{1}, value)
	}
	assert.NotNil(t, got.Lock)
}
