package codec

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
)

// This file tests an application's Lift function, which upgrades stored data of an older version, and its Lower function, which
// converts a value back. It runs them on made-up data (sample.go), and compares the results part by part (tree.go). The samples are
// kept in the Record that the application checks in.

// An olderVersion is a version that may still be stored. Lift and Lower are code, so they are checked by running them on samples.
//
// They must accept every sample, return each of its nonzero values, and keep the name of an enum value that both versions
// have. The check never guesses whether a failure is intended: the author settles that with shape.Sample.
type olderVersion struct {
	Shape   *shape         `json:"shape"`
	Samples []storedSample `json:"samples"`
}

// A storedSample is made-up data of an earlier version.
type storedSample struct {
	Stored  json.RawMessage `json:"stored"`
	LoadsAs json.RawMessage `json:"loads,omitempty"` // in the record's version; empty if the result of Lift varies
}

func newOlderVersion(s *shape) olderVersion {
	e := olderVersion{Shape: s}
	for _, data := range slices.Concat(s.samples()) {
		e.Samples = append(e.Samples, storedSample{Stored: data})
	}
	return e
}

// readAndEncode reads data of any version, and returns its value and its current encoding.
func (c *Codec) readAndEncode(version int, data []byte) (value any, encoded []byte, err error) {
	err = catchPanic(func() (err error) {
		if value, err = c.Read(version, encodeTree(parseTree(data))); err == nil {
			encoded, err = c.Encode(value)
		}
		return err
	})
	return value, encoded, err
}

// checkOlderVersions runs Lift and Lower on the samples in next, and records what they load as. It reports only the first fault
// of each version, because most samples would show the same one.
func (c *Codec) checkOlderVersions(old, next *Record, f *Findings) {
	for _, version := range slices.Sorted(maps.Keys(next.Older)) {
		e, advice := next.Older[version], `edit or delete that entry of "samples" in the file`
		e.Samples = slices.Clone(e.Samples)
		if version == old.Version {
			e.reportUnchecked(f)
			advice = `edit the field in the file: add "sample": with a realistic value, or "sample": null if you are removing it`
		}
		for i := range e.Samples {
			if err := c.checkSample(version, old.Version, e.Shape, &e.Samples[i]); err != nil {
				f.addBreaking("%v. Correct Lift and Lower. If they are right, %s", err, advice)
				break
			}
		}
		next.Older[version] = e
	}
	if previous, ok := next.Older[old.Version]; ok {
		c.checkLiftOfZero(old.Version, previous.Shape, f)
	}
	if next.HasLower {
		c.checkLowerOfZeros(f)
	}
}

// checkSample checks a sample of the given version, whose shape is s, and updates what it loads as. The last result was
// recorded in recordedVersion.
func (c *Codec) checkSample(version, recordedVersion int, s *shape, sample *storedSample) error {
	stored := parseTree(sample.Stored)
	value, loads, err := c.readAndEncode(version, sample.Stored)
	if err != nil {
		return fmt.Errorf("the function Lift fails for %s: %w", encodeTree(stored), err)
	}
	now := c.shape().partsByPath(parseTree(loads))
	_, expected, err := c.readAndEncode(recordedVersion, sample.LoadsAs)
	if sample.LoadsAs != nil && err == nil { // if the recorded result no longer loads, comparing the shapes reports that
		want := c.shape().partsByPath(parseTree(expected))
		if path, lost := want.firstLostIn(now); lost {
			return fmt.Errorf("%s of version %d now loads with %s = %s instead of %s",
				encodeTree(stored), version, describePath(path), now[path].content(), want[path].content())
		}
	}
	if _, again, _ := c.readAndEncode(version, sample.Stored); !bytes.Equal(again, loads) {
		loads = nil // Lift is not deterministic, so there is no result to record
	}
	sample.LoadsAs = loads
	if isLowerTarget := c.lower != nil && version == c.version-1; !isLowerTarget {
		return nil
	}
	if err := c.checkLower(s, stored, value); err != nil {
		return err
	}
	return checkEnums(s.partsByPath(stored), now)
}

// checkLower checks that Lower turns value, which Lift has made of stored, back into stored.
func (c *Codec) checkLower(previous *shape, stored, value any) error {
	var data []byte
	if err := catchPanic(func() (err error) { _, data, err = c.PrepareValue(value); return err }); err != nil {
		return fmt.Errorf("%s can't be saved after Lift: %w", encodeTree(stored), err)
	}
	if unknown := previous.unknownMembers("", parseTree(data)); len(unknown) > 0 {
		return fmt.Errorf("the result of Lower has %s, which old members can't load", unknown[0].path)
	}
	if path, lost := previous.partsByPath(stored).firstLostIn(previous.partsByPath(parseTree(data))); lost {
		return fmt.Errorf("the functions Lift and Lower don't restore %s: %s comes back as %s",
			describePath(path), encodeTree(stored), data)
	}
	return nil
}

// firstLostIn returns the first path whose content is not zero in parts, and differs in other.
func (ps partsByPath) firstLostIn(other partsByPath) (path string, lost bool) {
	for _, path := range sortedKeys(ps) {
		list, _ := ps[path].value.([]any)
		now, _ := other[path].value.([]any)
		changed := !ps[path].isZero() && ps[path].content() != other[path].content()
		lostElements := len(now) < len(list)
		if changed || lostElements {
			return path, true
		}
	}
	return "", false
}

// checkEnums checks that each enum value in before has kept its name in now. A round trip can't show that, because a cast in
// Lower undoes one in Lift. If the value's path no longer has the name, any new path that has it may hold the value.
func checkEnums(before, now partsByPath) error {
	for _, path := range sortedKeys(before) {
		was := before[path]
		for _, name := range sortedKeys(was.Values) {
			if was.content() == "null" || !was.equalsNumber(was.Values[name]) {
				continue
			}
			candidates := now.enumPathsWith(name)
			if slices.Contains(candidates, path) {
				candidates = []string{path}
			} else {
				candidates = slices.DeleteFunc(candidates, func(candidate string) bool { return before[candidate].shape != nil })
			}
			kept := slices.ContainsFunc(candidates, func(candidate string) bool {
				n, _ := now[candidate].enumValue(name)
				return now[candidate].equalsNumber(n)
			})
			if len(candidates) > 0 && !kept {
				return fmt.Errorf("the value %s of %s has another meaning after Lift, which must convert it by name",
					name, describePath(path))
			}
		}
	}
	return nil
}

// enumPathsWith returns the paths of the enums that have the named value.
func (ps partsByPath) enumPathsWith(name string) []string {
	return slices.DeleteFunc(sortedKeys(ps), func(path string) bool { _, ok := ps[path].enumValue(name); return !ok })
}

// checkLiftOfZero warns if Lift makes something of nothing. A zero state is not stored, so it never passes through Lift.
func (c *Codec) checkLiftOfZero(version int, s *shape, f *Findings) {
	_, loads, err := c.readAndEncode(version, encodeTree((&sampler{sparse: true}).makeTree("", s)))
	lifted, zero := c.shape().partsByPath(parseTree(loads)), c.shape().partsByPath(nil)
	if path, set := lifted.firstLostIn(zero); err == nil && set {
		f.addCaution("Lift sets %s even for a zero value, but a new grain or one whose state was zero starts without Lift. "+
			"Choose a form whose zero value means the same as the old one", describePath(path))
	}
}

// checkLowerOfZeros checks that Lower does not panic on a value that Lift may never return, but that a new grain can hold.
func (c *Codec) checkLowerOfZeros(f *Findings) {
	_, sparse := c.shape().samples()
	for _, data := range sparse {
		value, _, err := c.readAndEncode(c.version, data)
		if err != nil { // a custom type need not accept its zero value
			continue
		}
		if err := catchPanic(func() error { c.lower(value); return nil }); err != nil {
			f.addBreaking("the function Lower fails for %s: %v. It must handle nil and empty values", data, err)
			return
		}
	}
}

// reportUnchecked names the parts that no sample has a value for, unless the author has left them out.
func (e olderVersion) reportUnchecked(f *Findings) {
	unchecked := e.Shape.partsByPath(nil)
	full, _ := e.Shape.samples()
	for _, data := range append(full, nil) {
		for outer, p := range e.Shape.partsByPath(parseTree(data)) {
			if p.Sample != nil {
				maps.DeleteFunc(unchecked, func(path string, _ part) bool { return isWithin(path, outer) })
			} else if p.value != nil {
				delete(unchecked, outer)
			}
		}
	}
	for _, path := range sortedKeys(unchecked) {
		if unchecked[path].isLeaf() {
			f.addCaution(`%s has no made-up value, so nothing checks that Lift and Lower keep it. Give it a "sample" in the file`,
				describePath(path))
		}
	}
}
