package codec_test

import (
	"fmt"
	"math/big"
	"testing"
	"time"
	_ "time/tzdata"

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
	dated struct{ time.Time }

	plan struct {
		Own          item
		Selected     *item
		Items        []*item
		All, Recent  []item
		ByName       map[string]item
		ByTime       map[time.Time]int
		Day          dated
		Sum, Highest *big.Int
		Extra, More  any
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
	items = append(items, new(p.ByName["a"]), new(p.ByName["b"]), &item{Due: p.Day.Time})
	for at := range p.ByTime {
		items = append(items, &item{Due: at})
	}
	for _, it := range items {
		if it == nil {
			continue
		}
		if it.Count++; it.Tags != nil {
			it.Tags["used"]++
		}
		answers = append(answers, fmt.Sprint(it.Count, it.Tags, it.Due.AddDate(0, 6, 0)))
	}
	if p.Sum != nil {
		p.Sum.Add(p.Sum, big.NewInt(1))
	}
	if m, ok := p.Extra.(map[string]any); ok {
		m["used"] = true
	}
	return append(answers, fmt.Sprint(p.Highest, p.More))
}

func TestSettle_BehavesLikeALoad(t *testing.T) {
	in := func(zone string) time.Time {
		l, err := time.LoadLocation(zone)
		require.NoError(t, err)
		return time.Date(2027, 3, 1, 9, 0, 0, 0, l)
	}
	zurich, c := in("Europe/Zurich"), codecOf[plan](t, nil)
	for name, set := range map[string]func(p *plan){
		"zone":             func(p *plan) { p.Own.Due = zurich },
		"zone at UTC":      func(p *plan) { p.Items = []*item{{Due: in("Europe/London")}} },
		"named offset":     func(p *plan) { p.All = []item{{Due: zurich.In(time.FixedZone("CET", 3600))}} },
		"zone in a map":    func(p *plan) { p.ByName = map[string]item{"a": {Due: zurich}, "b": {Due: zurich}} },
		"zone in a key":    func(p *plan) { p.ByTime = map[time.Time]int{zurich: 1} },
		"embedded zone":    func(p *plan) { p.Day = dated{zurich} },
		"now":              func(p *plan) { p.Own.Due = time.Now() },
		"pointer":          func(p *plan) { p.Selected = &item{Tags: map[string]int{}}; p.Items = []*item{p.Selected, p.Selected} },
		"pointer to field": func(p *plan) { p.Own.Tags = map[string]int{}; p.Selected = &p.Own },
		"pointer to element": func(p *plan) {
			p.All = append(make([]item, 0, 9), item{}, item{Tags: map[string]int{}})
			p.Selected = &p.All[1]
		},
		"overlapping slices": func(p *plan) { p.All = make([]item, 3, 9); p.Recent = p.All[1:] },
		"shared capacity":    func(p *plan) { p.All = make([]item, 3); p.Recent = p.All[:0] },
		"map":                func(p *plan) { p.Own.Tags = map[string]int{}; p.ByName = map[string]item{"a": p.Own, "b": p.Own} },
		"own marshaler":      func(p *plan) { p.Sum = big.NewInt(5); p.Highest = p.Sum },
		"interface":          func(p *plan) { p.Extra = map[string]any{}; p.More = []any{p.Extra} },
	} {
		t.Run(name, func(t *testing.T) {
			p := new(plan)
			set(p)
			version, data, err := c.Value(p)
			require.NoError(t, err)
			loaded, err := c.Read(version, data)
			require.NoError(t, err)

			c.Settle(p)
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
	codecOf[plan](t, nil).Settle(p)
	assert.Same(t, only, p.Selected)
	assert.Same(t, only, p.Cache)
	assert.Equal(t, now, p.Own.Due)
}

func TestSettle_Protobuf(t *testing.T) {
	f := &typepb.Field{Name: "a"}
	f.ProtoReflect().SetUnknown([]byte{0xf8, 1, 1})
	m := &typepb.Type{Fields: []*typepb.Field{f, f}}
	codecOf[typepb.Type](t, nil).Settle(m)
	m.Fields[1].Name = "b"
	assert.True(t, proto.Equal(&typepb.Type{Fields: []*typepb.Field{{Name: "a"}, {Name: "b"}}}, m), "%v", m)
}
