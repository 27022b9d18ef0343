package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"maps"
	"reflect"
	"slices"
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
		for i, sample := range e.Samples {
			value, loads, err := c.load(version, sample.Stored)
			if err != nil && (sample.Loads != nil || c.rejectsAll(version, err)) {
				f.breaks("Lift fails for %s: %v. It must read every earlier version", text(parse(sample.Stored)), err)
			} else if err != nil && isNew {
				f.cautions("Lift rejects the made-up value %s: %v. Test Lift and Lower with stored data", sample.Stored, err)
			}
			if err != nil {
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
}

// rejectsAll reports whether the error of Lift for a sample would also occur with real data: Lift expects another type,
// or fails without looking at the data.
func (c *Codec) rejectsAll(version int, err error) bool {
	_, mismatch := errors.AsType[*json.UnmarshalTypeError](err)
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
	for _, path := range sortedKeys(before) {
		was, is := before[path], part{before[path].shape, after[path].value}
		switch {
		case was.value == nil:
		case is.value != nil && was.Type != enumType && reflect.TypeOf(was.value) != reflect.TypeOf(is.value):
			f.breaks("Lower stores %s as %s, but old members expect %s. It must return exactly the previous version",
				label(path), text(is.value), was.Type)
		case was.leaf() && is.empty() && isNew:
			reportDropped(path, before, now, f)
		}
	}
}

// reportDropped reports that the part at path does not survive Lift and Lower. That is how a field is removed, so it is
// breaking only if the new version has an empty place for it.
func reportDropped(path string, before, now map[string]part, f *Findings) {
	for _, place := range sortedKeys(now) {
		_, existed := before[place]
		p := now[place]
		switch fits := p.Type == before[path].Type && maps.Equal(p.Values, before[path].Values) && p.empty(); {
		case fits && place == path:
			f.breaks("Lift drops %s, so old data would lose it. Copy it in both Lift and Lower", label(path))
			return
		case fits && !existed:
			f.breaks("Lift drops %s and leaves the new %s empty. Copy one to the other in both Lift and Lower; if they are "+
				"unrelated, record the removal before you add the field", label(path), label(place))
			return
		}
	}
	f.cautions("%s may not survive Lift and Lower. Unless you are removing it, test them with stored data", label(path))
}
