package codec

import (
	"fmt"
	"maps"
)

// A Record describes what a type stores and has stored. Applications check its JSON in; see testkit.CheckSchema.
type Record struct {
	Version   int             `json:"version"`
	Lifts     bool            `json:"lifts,omitzero"`
	Lowers    bool            `json:"lowers,omitzero"`    // the previous version is the one that is stored
	Unstored  bool            `json:"unstored,omitzero"`  // every release with this version has had Lower
	EnumNames bool            `json:"enumNames,omitzero"` // from v0.16.0 or earlier; it is only copied, so that the file stays current
	Shape     *shape          `json:"shape"`
	Older     map[int]earlier `json:"older,omitempty"` // by version

	// KeepsFields marks a state whose last release keeps unknown fields. Nothing shows when v0.16.0, which doesn't, has been
	// replaced, so only a new record gets the mark. The author adds it to an older one.
	KeepsFields bool `json:"keepsFields,omitzero"`
	// Unkept holds the paths of the structs that keep none, for a reason that Shape doesn't show. It requires KeepsFields.
	Unkept []string `json:"unkept,omitempty"`
}

func (c *Codec) record() *Record {
	r := &Record{Version: c.version, Lifts: c.lift != nil && c.version > 1, Lowers: c.lower != nil, Shape: c.shape()}
	r.Unstored = r.Lowers
	return r
}

// EvolveState compares the type with its record, which is nil if the type is new. It returns the record that replaces old,
// unless one of the findings is breaking.
func (c *Codec) EvolveState(old *Record) (*Record, Findings) {
	shape := c.shape()
	parts, routes := shape.parts(nil), c.routes(shape)
	next, f := c.evolve(old, func(path, name string) string { return old.whyNotKept(path, name, parts, routes) })
	next.KeepsFields = old == nil || old.KeepsFields
	if next.KeepsFields {
		next.Unkept = parts.unkept(routes)
	}
	return next, f
}

// EvolveEvents is EvolveState for the events of a journal.
func (c *Codec) EvolveEvents(old *Record) (*Record, Findings) { return c.evolve(old, nil) }

// evolve implements the Evolve methods. See difference for whyNotKept.
func (c *Codec) evolve(old *Record, whyNotKept func(path, name string) string) (*Record, Findings) {
	next := c.record()
	if old == nil {
		return next, Findings{}
	}
	next.EnumNames, next.Older = old.EnumNames, map[int]earlier{}
	next.Unstored = next.Lowers && (c.version > old.Version || c.version == old.Version && old.Unstored)
	maps.Copy(next.Older, old.Older)
	d := &difference{whyNotKept: whyNotKept, convert: fmt.Sprintf(
		"set Version to %d with a Lift and a Lower function, and remove Lower in the release after that", old.Version+1)}
	switch previous, recorded := old.Older[c.version]; {
	case c.version == old.Version && next.Unstored: // it may still change
	case c.version == old.Version:
		if old.Unstored {
			d.convert = "keep Lower for another release"
		}
		d.compare("", old.Shape, next.Shape)
	case c.version == old.Version+1:
		next.Older[old.Version] = newEarlier(old.Shape)
		if !next.Lowers {
			d.breaks("version %d is stored at once, so old members can't load it. Add a Lower function that returns version %d, "+
				"and remove it in the next release", c.version, old.Version)
		}
	case c.version == old.Version-1 && old.Unstored && recorded: // a rollback
		delete(next.Older, c.version)
		d.compare("", previous.Shape, next.Shape)
	default:
		d.breaks("Version changed from %d to %d, so one release can't load the other's data. Never lower it, and raise it by one "+
			"in a release", old.Version, c.version)
		return next, d.Findings
	}
	switch {
	case !next.Lifts && c.version > 1 && (old.Lifts || len(next.Older) > 0):
		d.breaks("there is no Lift function, so data of earlier versions can't be loaded. Add one, and keep it for good")
	case next.Lifts:
		c.checkEarlier(old, next, &d.Findings)
	}
	if next.Lowers && c.version > old.Version {
		d.cautions("version %d is new. Keep Lower, and store nothing that version %d can't hold, until every member runs this release",
			c.version, old.Version)
	} else if old.Unstored && !next.Lowers && c.version == old.Version {
		d.cautions("version %d is now stored. Release this only after every member runs the release with Lower", c.version)
	}
	return next, d.Findings
}

// EvolveSnapshot is EvolveState for a journal. A snapshot that would now be encoded differently is rebuilt from the
// events, so only the changes that escape that check are breaking. With a Lift function, the events may be incomplete.
func (c *Codec) EvolveSnapshot(old *Record) (*Record, Findings) {
	if old == nil || old.Lifts || c.lift != nil {
		return c.evolve(old, nil)
	}
	next := c.record()
	next.EnumNames = old.EnumNames
	var d difference
	var f Findings
	if c.version == old.Version {
		d.compare("", old.Shape, next.Shape)
	}
	for _, change := range d.invisible {
		f.breaks("%s, but existing snapshots would not be rebuilt. Set State.Version to %d", change, c.version+1)
	}
	return next, f
}
