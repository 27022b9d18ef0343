package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
	"strings"
)

// An earlier is a version that may still be stored. Lift and Lower are code, so they are checked by running them on samples.
type earlier struct {
	Shape   *shape    `json:"shape"`
	Samples []example `json:"samples"`
}

// An example is made-up data of an earlier version.
type example struct {
	Stored json.RawMessage `json:"stored"`
	Loads  json.RawMessage `json:"loads,omitempty"` // in the record's version; empty if Lift fails or its result varies
}

func newEarlier(s *shape) earlier {
	e := earlier{Shape: s}
	for _, data := range s.samples() {
		e.Samples = append(e.Samples, example{Stored: data})
	}
	return e
}

// load reads data of any version, and returns its value and its current encoding.
func (c *Codec) load(version int, data []byte) (value any, encoded []byte, err error) {
	err = safely(func() (err error) {
		if value, err = c.Read(version, text(parse(data))); err == nil {
			encoded, err = c.Encode(value)
		}
		return err
	})
	return value, encoded, err
}

// checkEarlier runs Lift and Lower on the samples in next, and records what they load as.
func (c *Codec) checkEarlier(old, next *Record, f *Findings) {
	for _, version := range slices.Sorted(maps.Keys(next.Older)) {
		e, isNew := next.Older[version], version == old.Version
		e.Samples = slices.Clone(e.Samples)
		if isNew {
			e.reportUnchecked(f)
		}
		for i, sample := range e.Samples {
			value, loads, err := c.load(version, sample.Stored)
			variant := c.keptVariant(e.Shape, sample)
			if err != nil && (sample.Loads != nil || c.rejectsAll(version, e.Shape, err) ||
				isNew && variant != "" && c.rejectsVariant(version, variant, sample, err)) {
				f.breaks("Lift fails for %s: %v. It must read every earlier version", text(parse(sample.Stored)), err)
			} else if err != nil && isNew {
				f.cautions("Lift rejects the made-up value %s: %v. Test Lift and Lower with stored data", sample.Stored, err)
			}
			if err != nil {
				continue
			}
			if isNew && variant != "" && c.Variant(value) == "" {
				f.breaks(droppedVariant, variant)
				continue
			}
			c.checkSameLoad(version, old.Version, sample, loads, f)
			if next.Lowers && version == c.version-1 {
				c.checkLower(e.Shape, sample, value, isNew, f)
			}
			if _, again, _ := c.load(version, sample.Stored); !bytes.Equal(again, loads) {
				loads = nil
			}
			e.Samples[i].Loads = loads
		}
		next.Older[version] = e
	}
	f.Breaking, f.Cautions = distinct(f.Breaking), distinct(f.Cautions) // several samples may show one fault
}

const droppedVariant = "Lift drops the variant %s, so old data would lose it. Convert it in both Lift and Lower"

func distinct(all []string) (kept []string) {
	for _, s := range all {
		if !slices.Contains(kept, s) {
			kept = append(kept, s)
		}
	}
	return kept
}

// reportUnchecked names the parts that no sample has a value for.
func (e earlier) reportUnchecked(f *Findings) {
	unchecked := e.Shape.parts(nil)
	for _, sample := range e.Samples {
		for path, p := range e.Shape.parts(parse(sample.Stored)) {
			if p.value != nil {
				delete(unchecked, path)
			}
		}
	}
	for _, path := range sortedKeys(unchecked) {
		if unchecked[path].leaf() {
			f.cautions("%s has no made-up value, so nothing checks that Lift and Lower keep it. Test them with stored data", label(path))
		}
	}
}

// keptVariant returns the name of the variant that sample holds, if the current version has it too.
func (c *Codec) keptVariant(previous *shape, sample example) string {
	object, _ := parse(sample.Stored).(map[string]any)
	for name := range object {
		if previous.Type == variantsType && c.variants != nil && c.variants.types[name] != nil {
			return name
		}
	}
	return ""
}

// rejectsVariant reports whether the error of Lift for a sample is due to its variant, and not to its made-up values:
// Lift fails in the same way if the variant has an unknown name or malformed content.
func (c *Codec) rejectsVariant(version int, name string, sample example, err error) bool {
	const suffix = "_unknown"
	object, _ := parse(sample.Stored).(map[string]any)
	return slices.ContainsFunc([]map[string]any{{name + suffix: object[name]}, {name: [][]any{{}}}}, func(probe map[string]any) bool {
		_, _, other := c.load(version, text(probe))
		return other != nil && strings.ReplaceAll(other.Error(), suffix, "") == err.Error()
	})
}

// rejectsAll reports whether the error of Lift for a sample would also occur with real data: Lift expects another type,
// or fails without looking at the data.
func (c *Codec) rejectsAll(version int, previous *shape, err error) bool {
	_, mismatch := errors.AsType[*json.UnmarshalTypeError](err)
	mismatch = mismatch && !slices.ContainsFunc(slices.Collect(maps.Values(previous.parts(nil))), part.untyped)
	other := safely(func() error { _, err := c.Read(version, []byte("not JSON")); return err })
	return mismatch || other != nil && other.Error() == err.Error()
}

// checkSameLoad reports a sample that has lost or changed a value since its result was recorded, in the version recorded.
func (c *Codec) checkSameLoad(version, recorded int, sample example, loads []byte, f *Findings) {
	if sample.Loads == nil {
		return
	}
	_, expected, err := c.load(recorded, sample.Loads)
	if err != nil { // the comparison of the shapes decides whether that matters
		return
	}
	want, got := c.shape().parts(parse(expected)), c.shape().parts(parse(loads))
	for _, path := range sortedKeys(want) {
		if w := want[path]; w.leaf() && !w.empty() && !reflect.DeepEqual(w.value, got[path].value) {
			f.breaks("Lift now loads %s of version %d with %s = %s instead of %s. It must keep converting every earlier version; "+
				`if the recorded result was wrong, delete its "loads" from the file`,
				text(parse(sample.Stored)), version, label(path), text(got[path].value), text(w.value))
		}
	}
}

// checkLower checks that old members can read what Lower makes of value, which Lift has made of sample.
func (c *Codec) checkLower(previous *shape, sample example, value any, isNew bool, f *Findings) {
	var data, current []byte
	if err := safely(func() (err error) {
		if current, err = c.Encode(value); err == nil {
			_, data, err = c.Value(value)
		}
		return err
	}); err != nil {
		f.breaks("%s can't be saved: %v. Lower must be the inverse of Lift", current, err)
		return
	}
	lowered := parse(data)
	for _, s := range previous.strays("", lowered) {
		f.breaks("Lower stores %s, which old members can't load. It must return exactly the previous version", s.path)
	}
	before, after, now := previous.parts(parse(sample.Stored)), previous.parts(lowered), c.shape().parts(parse(current))
	if variant := c.keptVariant(previous, sample); isNew && variant != "" && after["."+variant].value == nil {
		f.breaks(droppedVariant, variant)
		return
	}
	for _, path := range sortedKeys(before) {
		was, is := before[path], part{before[path].shape, after[path].value}
		switch {
		case was.value == nil:
		case is.value != nil && was.Type != enumType && !was.untyped() && reflect.TypeOf(was.value) != reflect.TypeOf(is.value):
			f.breaks("Lower stores %s as %s, but old members expect %s. It must return exactly the previous version",
				label(path), text(is.value), was.Type)
		case !was.leaf() || was.empty() || !isNew:
		case is.empty():
			reportDropped(path, before, now, f)
		case !reflect.DeepEqual(was.value, is.value) && was.Type != enumType: // an enum may come back as a name
			reportChanged(path, is.value, before, now, f)
		}
	}
}

// reportDropped reports that the part at path does not survive Lift and Lower. That is how a field is removed, so it is
// breaking only if the new version has an empty place for it.
func reportDropped(path string, before, now layout, f *Findings) {
	for _, place := range sortedKeys(now) {
		_, existed := before[place]
		p := now[place]
		if now.lacks(place) {
			continue
		}
		switch fits := p.Type == before[path].Type && maps.Equal(p.Values, before[path].Values) && p.empty(); {
		case place == path && (fits || p.empty() && widens(before[path].shape, p.shape)):
			f.breaks("Lift drops %s, so old data would lose it. Copy it in both Lift and Lower", label(path))
			return
		case fits && !existed:
			f.breaks("Lift drops %s and leaves the new %s empty. Copy one to the other in both Lift and Lower; if they are "+
				"unrelated, record the removal before you add the field", label(path), label(place))
			return
		}
	}
	f.cautions(mayNotSurvive, label(path))
}

const mayNotSurvive = "%s may not survive Lift and Lower. Unless you are removing it, test them with stored data"

// widens reports whether now has room for any made-up value of old. It need not if Lift has to parse or look up the value.
func widens(old, now *shape) bool {
	if now.Elem != nil && now.Elem.Type == old.Type {
		return true
	}
	quantity := slices.Contains([]string{"int", "uint", "float", "number", "time"}, family(strings.TrimPrefix(old.Type, quotedType)))
	return quantity && len(old.Values)+len(now.Values) == 0 && now.Type != "bool"
}

// reportChanged reports that the part at path has another value after Lift and Lower. Lower may derive a removed field
// from another one, so that is breaking only if the new version holds the value of the other field in its place.
func reportChanged(path string, value any, before, now layout, f *Findings) {
	_, kept := now[path]
	if sources := before.holding(value); len(sources) > 0 && (kept || len(now.holding(value)) > 1) {
		f.breaks("Lift and Lower replace %s with the value of %s. Copy each field to its own place in both", label(path), sources[0])
	} else {
		f.cautions(mayNotSurvive, label(path))
	}
}
