package detach

import (
	"errors"
	"math/big"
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
	var reply any = live
	assert.True(t, Reply(&reply))
	live.Lines[0].Counts["tea"][0], live.Extra.([]string)[0], live.Note.Value, live.count = 2, "b", "b", 2
	got := reply.(*order)
	assert.Equal(t, []any{1, []string{"a"}, "a", 1}, []any{got.Lines[0].Counts["tea"][0], got.Extra, got.Note.GetValue(), got.count})
	assert.Same(t, live.Err, got.Err)

	type ring struct{ Next *ring }
	cyclic := new(ring)
	cyclic.Next = cyclic
	for _, original := range []any{big.NewInt(5), cyclic} {
		reply = original
		assert.False(t, Reply(&reply))
		assert.Same(t, original, reply)
	}
}

func TestDetach_KeepsATypeThatEmbedsAMessage(t *testing.T) {
	type annotated struct {
		*wrapperspb.StringValue

		Note string
	}
	live := &annotated{wrapperspb.String("a"), "note"}
	var one, list any = live, []*annotated{live}
	assert.True(t, Reply(&one))
	assert.True(t, Reply(&list))
	live.Value = "b"
	for _, got := range []*annotated{one.(*annotated), list.([]*annotated)[0]} {
		assert.Equal(t, "a note", got.GetValue()+" "+got.Note)
	}
}
