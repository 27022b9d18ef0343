package codec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// An earlier is a version that may still be stored. Lift and Lower are code, so they are checked by running them on samples.
//
// They must accept every sample, return each of its nonzero values, and keep the name of an enum value that both versions
// have. The check never guesses whether a failure is intended: the author settles that with shape.Sample.
type earlier struct {
	Shape   *shape    `json:"shape"`
	Samples []example `json:"samples"`
}

// An example is made-up data of an earlier version.
type example struct {
	Stored json.RawMessage `json:"stored"`
	Loads  json.RawMessage `json:"loads,omitempty"` // in the record's version; empty if the result of Lift varies
}

func newEarlier(s *shape) earlier {
	e := earlier{Shape: s}
	for _, data := range slices.Concat(s.samples()) {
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

// checkEarlier runs Lift and Lower on the samples in next, and records what they load as. It reports only the first fault
// of each version, because most samples would show the same one.
func (c *Codec) checkEarlier(old, next *Record, f *Findings) {
	for _, version := range slices.Sorted(maps.Keys(next.Older)) {
		e, advice := next.Older[version], `edit or delete that entry of "samples" in the file`
		e.Samples = slices.Clone(e.Samples)
		if version == old.Version {
			e.reportUnchecked(f)
			advice = `edit the field in the file: add "sample": with a realistic value, or "sample": null if you are removing it`
		}
		for i := range e.Samples {
			if err := c.checkSample(version, old.Version, e.Shape, &e.Samples[i]); err != nil {
				f.breaks("%v. Correct Lift and Lower. If they are right, %s", err, advice)
				break
			}
		}
		next.Older[version] = e
	}
	if previous, ok := next.Older[old.Version]; ok {
		c.checkLiftOfZero(old.Version, previous.Shape, f)
	}
	if next.Lowers {
		c.checkLowerOfZeros(f)
	}
}

// checkSample checks a sample of the given version, whose shape is s, and updates what it loads as. The last result was
// recorded in the version recorded.
func (c *Codec) checkSample(version, recorded int, s *shape, sample *example) error {
	stored := parse(sample.Stored)
	value, loads, err := c.load(version, sample.Stored)
	if err != nil {
		return fmt.Errorf("the function Lift fails for %s: %w", text(stored), err)
	}
	now := c.shape().parts(parse(loads))
	if _, expected, err := c.load(recorded, sample.Loads); sample.Loads != nil && err == nil { // the shapes decide about an error
		want := c.shape().parts(parse(expected))
		if path, lost := want.lostIn(now); lost {
			return fmt.Errorf("%s of version %d now loads with %s = %s instead of %s",
				text(stored), version, label(path), now[path].content(), want[path].content())
		}
	}
	if _, again, _ := c.load(version, sample.Stored); !bytes.Equal(again, loads) {
		loads = nil
	}
	if sample.Loads = loads; c.lower == nil || version != c.version-1 {
		return nil
	}
	if err := c.checkLower(s, stored, value); err != nil {
		return err
	}
	return checkEnums(s.parts(stored), now)
}

// checkLower checks that Lower turns value, which Lift has made of stored, back into stored.
func (c *Codec) checkLower(previous *shape, stored, value any) error {
	var data []byte
	if err := safely(func() (err error) { _, data, err = c.Value(value); return err }); err != nil {
		return fmt.Errorf("%s can't be saved after Lift: %w", text(stored), err)
	}
	if strays := previous.strays("", parse(data)); len(strays) > 0 {
		return fmt.Errorf("the result of Lower has %s, which old members can't load", strays[0].path)
	}
	if path, lost := previous.parts(stored).lostIn(previous.parts(parse(data))); lost {
		return fmt.Errorf("the functions Lift and Lower don't restore %s: %s comes back as %s", label(path), text(stored), data)
	}
	return nil
}

// lostIn returns the first path whose content is not zero in l, and differs in other.
func (l layout) lostIn(other layout) (path string, lost bool) {
	for _, path := range sortedKeys(l) {
		list, _ := l[path].value.([]any)
		now, _ := other[path].value.([]any)
		if changed := !l[path].empty() && l[path].content() != other[path].content(); changed || len(now) < len(list) {
			return path, true
		}
	}
	return "", false
}

// checkEnums checks that each enum value in before has kept its name in now. A round trip can't show that, because a cast in
// Lower undoes one in Lift. If the value's path no longer has the name, any new path that has it may hold the value.
func checkEnums(before, now layout) error {
	for _, path := range sortedKeys(before) {
		was := before[path]
		for _, name := range sortedKeys(was.Values) {
			if was.content() == "null" || !was.holds(was.Values[name]) {
				continue
			}
			places := now.naming(name)
			if slices.Contains(places, path) {
				places = []string{path}
			} else {
				places = slices.DeleteFunc(places, func(place string) bool { return before[place].shape != nil })
			}
			kept := slices.ContainsFunc(places, func(place string) bool { n, _ := now[place].constant(name); return now[place].holds(n) })
			if len(places) > 0 && !kept {
				return fmt.Errorf("the value %s of %s has another meaning after Lift, which must convert it by name", name, label(path))
			}
		}
	}
	return nil
}

// naming returns the paths of the enums that have the named value.
func (l layout) naming(name string) []string {
	return slices.DeleteFunc(sortedKeys(l), func(path string) bool { _, ok := l[path].constant(name); return !ok })
}

// checkLiftOfZero warns if Lift makes something of nothing. A zero state is not stored, so it never passes through Lift.
func (c *Codec) checkLiftOfZero(version int, s *shape, f *Findings) {
	_, loads, err := c.load(version, text((&sampler{sparse: true}).tree("", s)))
	if path, set := c.shape().parts(parse(loads)).lostIn(c.shape().parts(nil)); err == nil && set {
		f.cautions("Lift sets %s even for a zero value, but a new grain or one whose state was zero starts without Lift. "+
			"Choose a form whose zero value means the same as the old one", label(path))
	}
}

// checkLowerOfZeros checks that Lower does not panic on a value that Lift may never return, but that a new grain can hold.
func (c *Codec) checkLowerOfZeros(f *Findings) {
	_, sparse := c.shape().samples()
	for _, data := range sparse {
		value, _, err := c.load(c.version, data)
		if err != nil { // a custom type need not accept its zero value
			continue
		}
		if err := safely(func() error { c.lower(value); return nil }); err != nil {
			f.breaks("the function Lower fails for %s: %v. It must handle nil and empty values", data, err)
			return
		}
	}
}

// reportUnchecked names the parts that no sample has a value for, unless the author has left them out.
func (e earlier) reportUnchecked(f *Findings) {
	unchecked := e.Shape.parts(nil)
	full, _ := e.Shape.samples()
	for _, data := range append(full, nil) {
		for outer, p := range e.Shape.parts(parse(data)) {
			if p.Sample != nil {
				maps.DeleteFunc(unchecked, func(path string, _ part) bool { return within(path, outer) })
			} else if p.value != nil {
				delete(unchecked, outer)
			}
		}
	}
	for _, path := range sortedKeys(unchecked) {
		if unchecked[path].leaf() {
			f.cautions(`%s has no made-up value, so nothing checks that Lift and Lower keep it. Give it a "sample" in the file`,
				label(path))
		}
	}
}
