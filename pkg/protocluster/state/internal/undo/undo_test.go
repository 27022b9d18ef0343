package undo_test

import (
	"math/big"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/structpb"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/undo"
)

type seat struct {
	Owner string
	Tags  []string
}

type base struct{ Notes map[string]string }

type house struct {
	base

	Seats  map[string]*seat
	Rows   [][]int
	Nested map[string]map[string]int
	Best   *seat
	Extra  any
	Pair   [2]*seat
	Opened time.Time
	total  int
}

func newHouse() *house {
	return &house{base: base{map[string]string{"a": "b"}}, Seats: map[string]*seat{"a": {"ada", []string{"x", "y"}}, "b": {Owner: "bob"}},
		Rows: [][]int{{1, 2}, {3}}, Nested: map[string]map[string]int{"a": {"x": 1}, "b": {"y": 2}}, Extra: &seat{Owner: "cy"},
		Pair: [2]*seat{{Owner: "di"}}, Opened: time.Unix(5, 0), total: 3}
}

func TestRestore(t *testing.T) {
	for name, change := range map[string]func(h *house){
		"nothing":        func(*house) {},
		"zero":           func(h *house) { *h = house{} },
		"unexported":     func(h *house) { h.total++ },
		"embedded":       func(h *house) { h.Notes["a"] = "c" },
		"pointee":        func(h *house) { h.Seats["a"].Owner = "eve" },
		"element":        func(h *house) { h.Seats["a"].Tags[1], h.Rows[0][0] = "z", 9 },
		"append":         func(h *house) { h.Rows[0] = append(h.Rows[0][:1], 7, 8) },
		"delete and add": func(h *house) { delete(h.Seats, "a"); h.Seats["c"] = new(seat) },
		"nested maps":    func(h *house) { h.Nested["a"]["x"], h.Nested["b"]["z"] = 5, 6 },
		"alias":          func(h *house) { h.Seats["b"] = h.Seats["a"]; h.Seats["b"].Owner = "eve" },
		"interface":      func(h *house) { h.Extra.(*seat).Owner = "eve"; h.Extra = 1 },
		"array":          func(h *house) { h.Pair[0].Owner, h.Pair[1] = "eve", new(seat) },
		"time":           func(h *house) { h.Opened = time.Unix(6, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			h := newHouse()
			held := h.Seats["a"]
			var log undo.Log
			log.Add(h)
			change(h)
			log.Restore()
			assert.Equal(t, newHouse(), h)
			assert.Same(t, held, h.Seats["a"])
			assert.False(t, log.Partial())
		})
	}
}

func TestRestore_LeavesAttachedMemoryAlone(t *testing.T) {
	h, foreign := newHouse(), &seat{Owner: "eve"}
	var log undo.Log
	log.Add(h)
	h.Best, h.Seats["a"] = foreign, foreign
	log.Restore()
	assert.Equal(t, &seat{Owner: "eve"}, foreign)
}

func TestRestore_Protobuf(t *testing.T) {
	m, err := structpb.NewStruct(map[string]any{"list": []any{1, "a"}, "n": 1})
	assert.NoError(t, err)
	want := proto.Clone(m)
	var log undo.Log
	log.Add(m)
	m.GetFields()["list"].GetListValue().Values[0].Kind = &structpb.Value_BoolValue{}
	delete(m.GetFields(), "n")
	log.Restore()
	assert.True(t, proto.Equal(want, m), "%v", m)
	assert.False(t, log.Partial())
}

func TestRestore_Cycle(t *testing.T) {
	type node struct {
		Next *node
		N    int
	}
	n := new(node)
	n.Next = n
	var log undo.Log
	log.Add(n)
	n.N++
	log.Restore()
	assert.Zero(t, n.N)
}

func TestRestore_BigNumbers(t *testing.T) {
	type decimal struct{ value *big.Int }
	v := &struct {
		N *big.Int
		R big.Rat
		D map[string]decimal
	}{big.NewInt(5), *big.NewRat(1, 3), map[string]decimal{"a": {big.NewInt(7)}}}
	var log undo.Log
	log.Add(v)
	v.N.SetInt64(6)
	v.R.SetFrac64(2, 5)
	v.D["a"].value.SetInt64(8)
	log.Restore()
	assert.Equal(t, []string{"5", "1/3", "7"}, []string{v.N.String(), v.R.String(), v.D["a"].value.String()})
	assert.False(t, log.Partial())
}

func TestPartial(t *testing.T) {
	var log undo.Log
	log.Add(&struct{ cache map[int]int }{map[int]int{}})
	assert.True(t, log.Partial())
}

func TestAdd_VisitsSharedValuesOnce(t *testing.T) {
	type cart struct {
		Lines []*struct{ Cart *cart }
	}
	c := new(cart)
	for range 100 {
		c.Lines = append(c.Lines, &struct{ Cart *cart }{c})
	}
	assert.Less(t, testing.AllocsPerRun(1, func() { new(undo.Log).Add(c) }), 1000.0)
}

func TestRestore_LeavesOmittedValuesAlone(t *testing.T) {
	type client struct{ Calls int }
	v := &struct {
		Client *client `json:"-"`
	}{new(client)}
	var log undo.Log
	log.Add(v)
	v.Client.Calls++
	log.Restore()
	assert.Equal(t, 1, v.Client.Calls)
	assert.True(t, log.Partial())
}
