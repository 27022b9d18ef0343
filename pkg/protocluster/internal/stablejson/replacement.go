package stablejson

import (
	"bytes"
	"encoding/json"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unicode/utf8"
)

// hasEscapedReplacement reports whether valid JSON text has the escape that stands for an invalid byte.
func hasEscapedReplacement(text []byte) bool {
	for {
		i := bytes.IndexByte(text, '\\')
		switch {
		case i < 0:
			return false
		case bytes.HasPrefix(text[i:], []byte(`\ufffd`)):
			return true
		}
		text = text[i+2:] // an escape is at least two bytes long
	}
}

// escapeReplacements returns the text that v's MarshalJSON method produced, with an escape in place of each U+FFFD
// that stands for an invalid byte. Most such methods call encoding/json, which may write the replacement literally.
// The only evidence is then in the strings that v holds.
func escapeReplacements(text []byte, v reflect.Value) []byte {
	const literal = string(utf8.RuneError)
	if !bytes.Contains(text, []byte(literal)) {
		return text
	}
	if sample, err := json.Marshal("\xff"); err == nil && hasEscapedReplacement(sample) {
		return text // so the literal ones are genuine
	}
	s := search{seen: map[reference]bool{}, found: map[string]string{}}
	s.value(v)
	var pairs []string
	longestFirst := func(a, b string) int { return 2*(len(b)-len(a)) + strings.Compare(a, b) }
	for _, written := range slices.SortedFunc(maps.Keys(s.found), longestFirst) {
		pairs = append(pairs, written, s.found[written])
	}
	return []byte(strings.NewReplacer(pairs...).Replace(string(text)))
}

// A search finds the invalid UTF-8 in a value, including its unexported fields.
type search struct {
	seen  map[reference]bool
	found map[string]string // from the JSON with literal replacements to the JSON with escapes
}

func (s search) value(v reflect.Value) {
	if k := v.Kind(); k == reflect.Pointer || k == reflect.Map || k == reflect.Slice {
		r := referenceTo(v)
		if s.seen[r] {
			return
		}
		s.seen[r] = true
	}
	switch v.Kind() {
	case reflect.String:
		s.text(v.String(), false)
	case reflect.Pointer, reflect.Interface:
		s.value(v.Elem())
	case reflect.Slice, reflect.Array:
		if v.Kind() == reflect.Slice && v.Type().Elem().Kind() == reflect.Uint8 {
			s.text(string(v.Bytes()), true) // probably not text, so a partial match would be a coincidence
			return
		}
		for i := range v.Len() {
			s.value(v.Index(i))
		}
	case reflect.Map:
		for key, value := range v.Seq2() {
			s.value(key)
			s.value(value)
		}
	case reflect.Struct:
		locked := hasLock(v.Type()) // reading the fields that it guards could be a data race
		for f, inside := range v.Fields() {
			if !locked || visible(f) && !isLock(f.Type) {
				s.value(inside)
			}
		}
	}
}

// text records text if it is invalid. Unless whole is set, it may be part of a longer JSON string.
func (s search) text(text string, whole bool) {
	if utf8.ValidString(text) {
		return
	}
	for _, escapeHTML := range []bool{false, true} {
		written, escaped := appendString(nil, string([]rune(text)), escapeHTML), appendString(nil, text, escapeHTML)
		if !whole {
			written, escaped = written[1:len(written)-1], escaped[1:len(escaped)-1]
		}
		s.found[string(written)] = string(escaped)
	}
}

func hasLock(t reflect.Type) bool {
	for f := range t.Fields() {
		if isLock(f.Type) {
			return true
		}
	}
	return isLock(t)
}

func isLock(t reflect.Type) bool {
	path := pointee(t).PkgPath()
	return path == "sync" || path == "sync/atomic"
}
