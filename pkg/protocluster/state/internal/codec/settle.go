package codec

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"

	"github.com/protocluster/workshop/pkg/protocluster/state/internal/detach"
)

// JSON doesn't keep the fact that two references lead to the same memory. So that an actor behaves the same before and after its
// state is reloaded, the state in memory gives that up too. Copying only the affected parts is much cheaper than decoding, and
// keeps the fields tagged `json:"-"`.

// Settle separates the references of v, a *T, to the same memory: all but one of them get a copy. A pointer into v may then
// lead to a part that v no longer has. It leaves alone a value that cannot be stored, which a journal allows.
func (c *Codec) Settle(v any) {
	if ranks, err := runSurvey(v); err == nil && len(ranks) > 0 {
		root := reflect.ValueOf(v).Elem()
		r := rewriter{ranks: ranks, indexed: indexedTypes(root.Type())}
		r.setInPlace(root, inRoot)
	}
}

// Survey returns an error if v, a *T, has unknown protobuf fields, which its encoding would lack. If it has looked for them, it
// also knows whether v is settled, which spares the caller the same walk in Settle.
func (c *Codec) Survey(v any) (settled bool, err error) {
	if !c.hasMessages {
		return false, nil
	}
	ranks, err := runSurvey(v)
	if err != nil {
		return false, fmt.Errorf("%s%w", c.name, err)
	}
	return len(ranks) == 0, nil
}

// runSurvey returns the result of contested for the references of v, a *T.
func runSurvey(v any) (ranks map[span]int, err error) {
	root := reflect.ValueOf(v)
	plan := walkPlanOf(root.Type().Elem())
	if plan.flat {
		return ranks, nil
	}

	s := surveys.Get().(*survey)
	defer surveys.Put(s)
	*s = survey{visitor: s, claims: append(s.claims[:0], claim{spanOf(root), rootRank})}
	s.unpacks = plan.unknown != nil || root.Elem().Kind() == reflect.Interface && holdsMessage(root.Elem())
	if err := s.walk(root.Elem(), plan, inRoot); err != nil {
		return nil, err
	}
	return contested(s.claims), nil
}

// holdsMessage reports whether the interface v holds a protobuf message, or a pointer to one.
func holdsMessage(v reflect.Value) bool { return !v.IsNil() && isMessage(indirect(v.Elem().Type())) }

// surveys holds idle surveys for the sake of their buffers.
var surveys = sync.Pool{New: func() any { return new(survey) }} //nolint:gochecknoglobals // holds no state

// A survey finds out whether a value needs to be rewritten.
type survey struct {
	walker

	claims  []claim // one for each reference
	unpacks bool    // the value is a message, whose encoding unpacks each Any; that of a Go struct keeps the bytes
}

var errUnknownProtobuf = errors.New(" has a protobuf field that this release doesn't know, and would lose it; " +
	"try again once every member is updated, or copy only the known fields from the request")

func (s *survey) visit(v reflect.Value, plan *walkPlan, at place) (enter bool, _ error) {
	if plan.unknown != nil && detach.Field(v, plan.unknown[0]).Len() > 0 {
		return false, errUnknownProtobuf
	}
	if plan.isAny && s.unpacks && packsUnknown(v.Addr().Interface().(proto.Message)) {
		return false, errUnknownProtobuf
	}
	if c := claimOf(v, at); c.span != (span{}) {
		s.claims = append(s.claims, c)
	}
	return true, nil
}

// packsUnknown reports whether the Any m holds a message with unknown fields, at any depth.
func packsUnknown(m proto.Message) bool {
	return protorange.Range(m.ProtoReflect(), func(p protopath.Values) error {
		if p.Index(-1).Step.Kind() == protopath.UnknownAccessStep {
			return errUnknownProtobuf
		}
		return nil
	}) != nil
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

// A claim is a reference's bid to keep its memory. The highest rank wins. An element outranks a field, because other
// pointers to it, such as those of an index, are meant to lead into the collection.
type claim struct {
	span

	rank int
}

// rootRank is higher than the rank of any reference inside the value.
const rootRank = math.MaxInt

func claimOf(v reflect.Value, at place) claim {
	c := claim{spanOf(v), 2 * int(at)}
	if v.Kind() == reflect.Slice {
		c.rank++ // it outranks a pointer to its only element
	}
	return c
}

// contested returns the spans that overlap another, and for each the rank that a reference needs to keep it. Those that
// can be kept don't overlap each other. It sorts claims.
func contested(claims []claim) (ranks map[span]int) {
	slices.SortFunc(claims, func(a, b claim) int {
		return cmp.Or(cmp.Compare(a.start, b.start), cmp.Compare(b.end, a.end), cmp.Compare(b.rank, a.rank))
	})
	var owner claim
	for _, c := range claims {
		if c.start >= owner.end {
			owner = c
			continue
		}
		if ranks == nil {
			ranks = map[span]int{}
		}
		ranks[c.span] = rootRank
		ranks[owner.span] = owner.rank
	}
	return ranks
}
