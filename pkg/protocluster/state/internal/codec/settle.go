package codec

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/detach"
)

// JSON keeps neither the zone of a time, nor the fact that two references lead to the same memory, nor the unknown fields
// of a protobuf message. So that an actor behaves the same before and after its state is reloaded, the state in memory
// gives them up too. That happens in place, which is much cheaper than decoding, and keeps the fields tagged `json:"-"`.

// SettleValues gives each time in v, a *T, the zone that a load would give it, and drops unknown protobuf fields.
// Pointers into v stay valid.
func (c *Codec) SettleValues(v any) { settle(v, false) }

// Settle is like SettleValues, and also separates the references to the same memory: all but one of them get a copy. A
// pointer into v may then lead to only one of the copies.
func (c *Codec) Settle(v any) { settle(v, true) }

func settle(v any, separate bool) {
	root := reflect.ValueOf(v)
	plan := walkPlanOf(root.Type().Elem())
	if plan.flat {
		return
	}

	s := settlers.Get().(*settler)
	defer settlers.Put(s)
	*s = settler{walker: walker{visitor: s}, spans: append(s.spans[:0], spanOf(root))}
	if cyclic := s.walk(root.Elem(), plan) != nil; cyclic || !separate {
		return // a journal's state need not be storable
	}

	if owners := contested(s.spans); len(owners) > 0 {
		p := &separator{available: owners}
		p.visitor = p
		p.claim(root)
		_ = p.walk(root.Elem(), plan) // the first walk has found no cycle
	}
}

// settlers holds idle settlers for the sake of their buffers.
var settlers = sync.Pool{New: func() any { return new(settler) }} //nolint:gochecknoglobals // holds no state

// A settler settles the times and messages of a value, and lists the memory that its references lead to.
type settler struct {
	walker

	spans []span
}

func (s *settler) visit(v reflect.Value, plan *walkPlan) (enter bool, _ error) {
	switch {
	case plan.isTime:
		t, _ := reflect.TypeAssert[*time.Time](v.Addr())
		if zone := loadedZone(*t); zone != nil {
			*t = t.In(zone)
			s.changes++
		}
	case plan.unknown != nil:
		if unknown := detach.Field(v, plan.unknown[0]); !unknown.IsZero() {
			unknown.SetZero()
			s.changes++
		}
	default:
		if memory := spanOf(v); memory != (span{}) {
			s.spans = append(s.spans, memory)
		}
	}
	return true, nil
}

// loadedZone returns the zone that t has after a save and a load, or nil if that is as good as its own. The result of
// time.Now is thus left alone, unless the local zone is ahead of UTC for only a part of the year.
func loadedZone(t time.Time) *time.Location {
	if t.Location() == time.UTC {
		return nil
	}
	name, offset := t.Zone()
	_, localOffset := t.Local().Zone() //nolint:gosmopolitan // as time.Parse does
	begins, ends := t.ZoneBounds()
	fixed := begins.IsZero() && ends.IsZero()
	isLocal := t.Location() == time.Local //nolint:gosmopolitan // likewise

	switch {
	case offset == 0 && isLocal && fixed && name == "UTC":
		return nil
	case offset == 0:
		return time.UTC
	case offset == localOffset && isLocal, offset != localOffset && fixed && name == "":
		return nil
	case offset == localOffset:
		return time.Local //nolint:gosmopolitan // likewise
	}
	return time.FixedZone("", offset)
}

// checkTimes returns an error if v, a *T, has a time that would load as another instant.
func (c *Codec) checkTimes(v any) error {
	root := reflect.ValueOf(v).Elem()
	plan := walkPlanOf(root.Type())
	if !plan.hasTimes {
		return nil
	}
	if err := (&walker{visitor: offsetCheck{}}).walk(root, plan); err != nil {
		return fmt.Errorf("%s%w", c.name, err)
	}
	return nil
}

// An offsetCheck finds a time whose offset has seconds, which JSON omits. Most zones had such an offset before 1900.
type offsetCheck struct{}

func (offsetCheck) visit(v reflect.Value, plan *walkPlan) (enter bool, _ error) {
	if plan.isTime {
		t, _ := reflect.TypeAssert[*time.Time](v.Addr())
		if _, offset := t.Zone(); offset%60 != 0 {
			return false, fmt.Errorf(" would load as a different time, because its zone is %v from UTC; store the result of its method UTC",
				time.Duration(offset)*time.Second)
		}
	}
	return plan.hasTimes, nil
}

// A span is the range of addresses that a reference leads to. For a slice, it includes the room that append may use.
type span struct{ start, end uintptr }

// spanOf returns the zero span unless v is a pointer, slice or map that leads to some memory.
func spanOf(v reflect.Value) span {
	var size uintptr
	switch v.Kind() {
	case reflect.Pointer:
		size = v.Type().Elem().Size()
	case reflect.Slice:
		size = v.Type().Elem().Size() * uintptr(v.Cap())
	case reflect.Map:
		size = 1
	default:
	}
	if size == 0 || v.IsNil() {
		return span{}
	}
	return span{v.Pointer(), v.Pointer() + size}
}

// contested returns the spans that overlap another, and for each whether a reference may keep it. Those that may be kept
// don't overlap each other. It sorts spans.
func contested(spans []span) (keep map[span]bool) {
	slices.SortFunc(spans, func(a, b span) int { return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(b.end, a.end)) })
	var owner span
	for _, s := range spans {
		if s.start >= owner.end {
			owner = s
			continue
		}
		if keep == nil {
			keep = map[span]bool{}
		}
		keep[s] = false
		keep[owner] = true
	}
	return keep
}

// A separator lets the first reference to a contested span keep it, and gives the others a copy.
type separator struct {
	walker

	available map[span]bool // the result of contested, until the span is claimed
}

func (s *separator) visit(v reflect.Value, plan *walkPlan) (enter bool, _ error) {
	if s.claim(v) {
		return true, nil
	}
	c := new(cloner)
	c.visitor = c
	s.changes++
	return false, c.walk(v, plan)
}

// claim reports whether v may keep the memory that it leads to, if any.
func (s *separator) claim(v reflect.Value) bool {
	memory := spanOf(v)
	available, isContested := s.available[memory]
	if isContested {
		s.available[memory] = false
	}
	return available || !isContested
}

// A cloner gives each stored reference a copy of its own. Unlike detach.Copy, it leaves no two of them sharing a copy.
type cloner struct{ walker }

func (c *cloner) visit(v reflect.Value, plan *walkPlan) (enter bool, _ error) {
	c.changes++
	switch t := v.Type(); {
	case plan.custom:
		v.Set(reflect.ValueOf(detach.Copy(v.Interface())))
	case spanOf(v) == span{}:
	case t.Kind() == reflect.Pointer:
		p := reflect.New(t.Elem())
		p.Elem().Set(v.Elem())
		v.Set(p.Convert(t))
	case t.Kind() == reflect.Slice:
		v.Set(reflect.AppendSlice(reflect.MakeSlice(t, 0, v.Len()), v))
	default:
		m := reflect.MakeMapWithSize(t, v.Len())
		for key, value := range v.Seq2() {
			m.SetMapIndex(key, value)
		}
		v.Set(m)
	}
	return true, nil
}
