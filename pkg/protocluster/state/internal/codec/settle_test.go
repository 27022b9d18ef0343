package codec_test

import (
	"fmt"
	"math/big"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/typepb"
)

type (
	item struct {
		Count int
		Tags  map[string]int
		Due   time.Time
	}

	plan struct {
		Own          item
		Selected     *item
		Items        []*item
		All, Recent  []item
		ByName       map[string]item
		Sum, Highest *big.Int
		Extra, More  any
		Boxed        *any
		Cache        *item `json:"-"`
	}
)

// use modifies everything in p, and describes the result.
func (p *plan) use() (answers []string) {
	items := append([]*item{&p.Own, p.Selected}, p.Items...)
	for _, list := range []*[]item{&p.Recent, &p.All} {
		*list = append(*list, item{Count: len(items)})
		for i := range *list {
			items = append(items, &(*list)[i])
		}
	}
	items = append(items, new(p.ByName["a"]), new(p.ByName["b"]))
	for _, it := range items {
		if it == nil {
			continue
		}
		if it.Count++; it.Tags != nil {
			it.Tags["used"]++
		}
		answers = append(answers, fmt.Sprint(it.Count, it.Tags))
	}
	if p.Sum != nil {
		p.Sum.Add(p.Sum, big.NewInt(1))
	}
	if m, ok := p.Extra.(map[string]any); ok {
		m["used"] = true
	}
	if p.Boxed != nil {
		answers = append(answers, fmt.Sprint(*p.Boxed))
	}
	return append(answers, fmt.Sprint(p.Highest, p.More))
}

func TestSettle_BehavesLikeALoad(t *testing.T) {
	c := codecOf[plan](t, nil)
	for name, set := range map[string]func(p *plan){
		"pointer":          func(p *plan) { p.Selected = &item{Tags: map[string]int{}}; p.Items = []*item{p.Selected, p.Selected} },
		"pointer to field": func(p *plan) { p.Own.Tags = map[string]int{}; p.Selected = &p.Own },
		"pointer to element": func(p *plan) {
			p.All = append(make([]item, 0, 9), item{}, item{Tags: map[string]int{}})
			p.Selected = &p.All[1]
		},
		"overlapping slices":      func(p *plan) { p.All = make([]item, 3, 9); p.Recent = p.All[1:] },
		"shared capacity":         func(p *plan) { p.All = make([]item, 3); p.Recent = p.All[:0] },
		"map":                     func(p *plan) { p.Own.Tags = map[string]int{}; p.ByName = map[string]item{"a": p.Own, "b": p.Own} },
		"map in elements":         func(p *plan) { tags := map[string]int{}; p.Items = []*item{{Tags: tags}, {Tags: tags}} },
		"pointer to an interface": func(p *plan) { p.Extra = map[string]any{}; p.Boxed = new(p.Extra) },
		"own marshaler":           func(p *plan) { p.Sum = big.NewInt(5); p.Highest = p.Sum },
		"interface":               func(p *plan) { p.Extra = map[string]any{}; p.More = []any{p.Extra} },
	} {
		t.Run(name, func(t *testing.T) {
			p := new(plan)
			set(p)
			version, data, err := c.PrepareValue(p)
			require.NoError(t, err)
			loaded, err := c.Read(version, data)
			require.NoError(t, err)

			c.Unalias(p)
			after, err := c.Encode(p)
			require.NoError(t, err)
			assert.Equal(t, string(data), string(after))
			assert.Equal(t, loaded.(*plan).use(), p.use())
		})
	}
}

func TestSettle_LeavesTheRestAlone(t *testing.T) {
	only, now := new(item), time.Now().UTC()
	p := &plan{Own: item{Due: now}, Selected: only, Cache: only, Items: []*item{{}}}
	p.Items = append(p.Items, p.Items[0])
	codecOf[plan](t, nil).Unalias(p)
	assert.Same(t, only, p.Selected)
	assert.Same(t, only, p.Cache)
	assert.Equal(t, now, p.Own.Due)
}

func TestSettle_Protobuf(t *testing.T) {
	f := &typepb.Field{Name: "a"}
	m := &typepb.Type{Fields: []*typepb.Field{f, f}}
	codecOf[typepb.Type](t, nil).Unalias(m)
	m.Fields[1].Name = "b"
	assert.True(t, proto.Equal(&typepb.Type{Fields: []*typepb.Field{{Name: "a"}, {Name: "b"}}}, m), "%v", m)
}

func TestSettle_AnElementKeepsTheOriginal(t *testing.T) {
	type cart struct {
		Last, Best, First *item
		Items             []*item
		ByName            map[string]*item
		All               []item
	}
	listed, named, all := new(item), new(item), make([]item, 1)
	c := &cart{Last: listed, Best: named, First: &all[0], Items: []*item{listed}, ByName: map[string]*item{"a": named}, All: all}
	codecOf[cart](t, nil).Unalias(c)
	listed.Count, named.Count, all[0].Count = 1, 1, 1
	assert.Equal(t, []int{1, 1, 1}, []int{c.Items[0].Count, c.ByName["a"].Count, c.All[0].Count})
	assert.Equal(t, []int{0, 0, 0}, []int{c.Last.Count, c.Best.Count, c.First.Count})
}

func TestSettle_KeepsAnIndexValid(t *testing.T) {
	type cart struct {
		Items []*item
		byID  map[int]*item `json:"-"`
	}
	tags := map[string]int{}
	c := &cart{Items: []*item{{Tags: tags}, {Tags: tags}}}
	c.byID = map[int]*item{1: c.Items[1]}
	codecOf[cart](t, nil).Unalias(c)
	c.byID[1].Count++
	c.byID[1].Tags["a"]++
	assert.Equal(t, []*item{{Tags: map[string]int{}}, {Count: 1, Tags: map[string]int{"a": 1}}}, c.Items)
}

func TestSettle_DoesNotWriteToSharedMemory(t *testing.T) {
	type catalog struct {
		A, B   *int
		List   []*int
		ByName map[string]*int
		Field  *typepb.Field
	}
	type order struct{ Catalog *catalog }
	n, field := new(1), &typepb.Field{Name: "a"}
	shared := &catalog{n, n, []*int{n, n}, map[string]*int{"a": n, "b": n}, field}

	o := &order{shared}
	codecOf[order](t, nil).Unalias(o)
	for _, p := range []*int{shared.A, shared.B, shared.List[0], shared.List[1], shared.ByName["a"], shared.ByName["b"]} {
		assert.Same(t, n, p)
	}
	assert.Same(t, field, shared.Field)
	assert.NotSame(t, o.Catalog.A, o.Catalog.B)
	assert.True(t, proto.Equal(&typepb.Field{Name: "a"}, o.Catalog.Field))
}
