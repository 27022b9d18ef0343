package wire

import (
	"fmt"
	"path"
	"reflect"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// This file sends the time zone of a time.Time. JSON keeps only the offset, so 9:00 in Europe/Berlin would arrive as 9:00 at +01:00,
// and adding half a year to it would ignore daylight saving time.
//
// Within the exact encoding, such a time is therefore written as its JSON, followed by the zone's name. The name is encoded as white
// space, which JSON parsers skip, so the releases up to v0.17.0 can still read the time.

// A timeField locates the time.Time within a type that is encoded as a time. That is time.Time itself, or a struct that embeds it and
// so inherits its marshaler. It is an index for reflect.Value.FieldByIndex, which is empty for time.Time itself. It is nil for a
// type that is not encoded as a time.
type timeField []int

// timeFieldOf returns the timeField of t. It follows the embedded fields from which t inherits the method named marshaler.
func timeFieldOf(t reflect.Type, marshaler string) timeField {
	index := timeField{}
	for t != reflect.TypeFor[time.Time]() {
		embedded, ok := stablejson.Inherited(t, marshaler)
		if !ok {
			return nil
		}
		index = append(index, embedded.Index...)
		t = embedded.Type
	}
	return index
}

// zonedTime returns the time that f locates in v. ok is true only if there is one and its zone has to be sent, which is not the case
// for a fixed offset or the local zone.
func (f timeField) zonedTime(v reflect.Value) (t time.Time, ok bool) {
	if f == nil || !v.IsValid() || !v.FieldByIndex(f).CanInterface() {
		return time.Time{}, false
	}
	t, _ = reflect.TypeAssert[time.Time](v.FieldByIndex(f))
	return t, stablejson.HasZoneRules(t)
}

// marshalZoned returns the JSON of t, followed by the name of its zone as white space.
func marshalZoned(t time.Time) ([]byte, error) {
	zone := t.Location().String()

	// Some historical offsets are not whole minutes. JSON would round such an offset, and so change the instant.
	const secondsPerMinute = 60
	if _, offset := t.Zone(); offset%secondsPerMinute != 0 {
		t = t.UTC()
	}

	text, err := t.MarshalJSON()
	return appendWhitespace(text, []byte(zone)), err
}

// restoreZone completes the decoding of a result of marshalZoned. v is the time.Time that has been decoded from the JSON in content.
// If the name of a zone follows that JSON, restoreZone converts v to that zone.
func (t *Types) restoreZone(v reflect.Value, content []byte) error {
	_, suffix := cutWhitespace(content)
	if len(suffix) == 0 {
		return nil
	}

	// A zone's name is a file path. Cleaning it keeps another node from filling the cache with spellings such as Europe//Berlin.
	name := path.Clean(string(suffix))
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
