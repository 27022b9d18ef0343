package wire

import (
	"fmt"
	"path"
	"reflect"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// This file sends the zone of a time.Time, of which JSON keeps only the offset. In the exact encoding, the name of the zone follows the
// time's JSON as white space (see whitespace.go), which the releases up to v0.17.0 ignore.

// A timeField is the index of the embedded time.Time whose marshaler a type inherits. It is empty for time.Time itself, and nil for any
// other type.
type timeField []int

func timeFieldOf(t reflect.Type, marshaler string) timeField {
	index := timeField{}
	for t != reflect.TypeFor[time.Time]() {
		from, ok := stablejson.Inherited(t, marshaler)
		if !ok {
			return nil
		}
		index, t = append(index, from.Index...), from.Type
	}
	return index
}

// zonedTime returns the time in v, and reports whether it has one whose offset doesn't describe its zone.
func (f timeField) zonedTime(v reflect.Value) (t time.Time, ok bool) {
	if f == nil || !v.IsValid() || !v.FieldByIndex(f).CanInterface() {
		return time.Time{}, false
	}
	t, _ = reflect.TypeAssert[time.Time](v.FieldByIndex(f))
	return t, stablejson.HasZoneRules(t)
}

// marshalZoned returns the JSON of t, followed by its zone.
func marshalZoned(t time.Time) ([]byte, error) {
	const secondsPerMinute = 60
	zone := t.Location().String()
	if _, offset := t.Zone(); offset%secondsPerMinute != 0 { // JSON would round it, and so change the instant
		t = t.UTC()
	}
	text, err := t.MarshalJSON()
	return appendWhitespace(text, []byte(zone)), err
}

// restoreZone puts the time v into the zone that follows its JSON in p, if any.
func (t *Types) restoreZone(v reflect.Value, content []byte) error {
	_, suffix := cutWhitespace(content)
	if len(suffix) == 0 {
		return nil
	}

	name := path.Clean(string(suffix)) // so a peer can't fill the cache with other spellings
	zone, ok := t.zones.Load(name)
	if !ok {
		loaded, err := time.LoadLocation(name)
		if err != nil {
			return fmt.Errorf("load the time zone %.100q: %w; import time/tzdata on the receiving node, or send the time in UTC", name, err)
		}
		zone, _ = t.zones.LoadOrStore(name, loaded)
	}
	at, _ := reflect.TypeAssert[*time.Time](accessible(v).Addr())
	*at = at.In(zone.(*time.Location))
	return nil
}
