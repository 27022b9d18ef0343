package codec

import (
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/types/known/anypb"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
	"github.com/protocluster/workshop/pkg/protocluster/state/internal/deepcopy"
)

// This file works out once for each type which parts of its values walk.go has to visit. That traversal looks for times and for
// references (pointers, slices and maps) among the fields that are stored.

// A walkPlan says where the stored part of a type's values can hold references and times. It is immutable.
type walkPlan struct {
	nothingToVisit    bool  // they hold neither
	hasTimes          bool  // they may hold a time
	isTime            bool  // the type is time.Time
	isAny             bool  // the type is anypb.Any
	hasOwnMarshaler   bool  // the type has its own marshaler, so the walk skips its contents
	fieldsToVisit     []int // of a struct, the indexes of the stored fields that have something to visit
	fieldsToCopy      []int // of a struct, the indexes of the fields that a copy takes over: all but locks and protobuf's bookkeeping
	unknownFieldsPath []int // of a protobuf message, the index path of the field that holds its unknown fields; otherwise nil
}

func newWalkPlan(t reflect.Type) *walkPlan {
	plan := &walkPlan{
		nothingToVisit:  hasNothingToVisit(t),
		hasTimes:        mayHold(t, isTime, map[reflect.Type]bool{}),
		isTime:          isTime(t),
		isAny:           t == reflect.TypeFor[anypb.Any](),
		hasOwnMarshaler: hasOwnMarshaler(t),
	}
	if t.Kind() != reflect.Struct || plan.hasOwnMarshaler {
		return plan
	}
	for _, f := range dataFields(t) {
		if !hasNothingToVisit(f.Type) {
			plan.fieldsToVisit = append(plan.fieldsToVisit, f.Index[0])
		}
	}
	for f := range t.Fields() {
		isLock := f.Type == reflect.TypeFor[sync.Mutex]() || f.Type == reflect.TypeFor[sync.RWMutex]()
		isBookkeeping := isMessage(t) && slices.Contains([]string{"state", "sizeCache", "unknownFields"}, f.Name)
		if !isLock && !isBookkeeping {
			plan.fieldsToCopy = append(plan.fieldsToCopy, f.Index[0])
		}
	}
	if f, ok := t.FieldByName("unknownFields"); ok && isMessage(t) {
		plan.unknownFieldsPath = f.Index
	}
	return plan
}

//nolint:gochecknoglobals // a cache and a constant
var (
	walkPlanOf = stablejson.PerType(newWalkPlan)
	timeType   = reflect.TypeFor[time.Time]()
)

// hasOwnMarshaler reports whether t has a marshaler that it has not inherited from an embedded field.
func hasOwnMarshaler(t reflect.Type) bool {
	if t.Kind() == reflect.Pointer || t.Kind() == reflect.Interface || !hasMarshaler(t) {
		return false
	}
	_, inherited := stablejson.Inherited(t, "MarshalJSON", "MarshalText")
	return !inherited
}

// dataFields returns the fields of the struct t whose contents are stored.
func dataFields(t reflect.Type) (fields []reflect.StructField) {
	for f := range t.Fields() {
		if isMeantToBeStored(f) && (isVisible(f) || strings.HasPrefix(f.Name, opaqueAPIPrefix)) {
			fields = append(fields, f)
		}
	}
	return fields
}

// hasNothingToVisit reports whether the stored part of t can hold no reference, time or protobuf message.
func hasNothingToVisit(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Pointer:
		return deepcopy.IsHandle(t.Elem()) // such as a PID, which is never modified
	case reflect.Slice, reflect.Map, reflect.Interface:
		return false
	case reflect.Array:
		return hasNothingToVisit(t.Elem())
	case reflect.Struct:
		if t == timeType || isMessage(t) {
			return false
		}
		for f := range t.Fields() {
			if isMeantToBeStored(f) && !hasNothingToVisit(f.Type) {
				return false
			}
		}
	default:
	}
	return true
}

func isTime(t reflect.Type) bool { return t == timeType }

// mayHold reports whether the stored part of t may hold a wanted type, which must be a message or have its own marshaler.
func mayHold(t reflect.Type, wanted func(reflect.Type) bool, seen map[reflect.Type]bool) bool {
	if hasOwnMarshaler(t) || isMessage(t) { // the search doesn't look inside these
		return wanted(t)
	}
	if seen[t] { // its first visit covers its contents
		return false
	}
	seen[t] = true
	switch t.Kind() {
	case reflect.Interface:
		return true
	case reflect.Map:
		return mayHold(t.Key(), wanted, seen) || mayHold(t.Elem(), wanted, seen)
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return mayHold(t.Elem(), wanted, seen)
	case reflect.Struct:
		for _, f := range dataFields(t) {
			if mayHold(f.Type, wanted, seen) {
				return true
			}
		}
	default:
	}
	return false
}
