package codec

import (
	"fmt"
	"maps"
)

// This file checks that a type can be deployed beside its last release, whose Record the application has checked in. Lift is the
// function that upgrades data of an older version. Lower converts a value to the previous version, which is then the one that is
// stored, so that old members can still read it.

// A Record describes what a type stores and has stored. Applications check its JSON in; see testkit.CheckSchema.
type Record struct {
	Version     int                  `json:"version"`
	HasLift     bool                 `json:"lifts,omitzero"`
	HasLower    bool                 `json:"lowers,omitzero"`    // the previous version is the one that is stored
	NeverStored bool                 `json:"unstored,omitzero"`  // every release with this version has had Lower
	EnumNames   bool                 `json:"enumNames,omitzero"` // from v0.16.0 or earlier; only copied, so that the file stays current
	Shape       *shape               `json:"shape"`
	Older       map[int]olderVersion `json:"older,omitempty"` // by version

	// KeepsFields is from v0.17.0. Like EnumNames, it is only copied.
	KeepsFields bool `json:"keepsFields,omitzero"`
	// StructsKeepingNone holds the paths of a state's structs that keep no unknown fields, for a reason that Shape doesn't show.
	StructsKeepingNone []string `json:"unkept,omitempty"`
}

func (c *Codec) record() *Record {
	r := &Record{Version: c.version, HasLift: c.lift != nil && c.version > 1, HasLower: c.lower != nil, Shape: c.shape()}
	r.NeverStored = r.HasLower
	return r
}

// EvolveState compares the type with its record, which is nil if the type is new. It returns the record that replaces old,
// unless one of the findings is breaking.
func (c *Codec) EvolveState(old *Record) (*Record, Findings) {
	shape := c.shape()
	parts, fieldPaths := shape.partsByPath(nil), c.fieldPaths(shape)
	next, f := c.evolve(old, func(path, name string) string { return old.whyNotKept(path, name, parts, fieldPaths) })
	next.KeepsFields = old != nil && old.KeepsFields
	next.StructsKeepingNone = parts.structsThatKeepNone(fieldPaths)
	return next, f
}

// EvolveEvents is EvolveState for the events of a journal.
func (c *Codec) EvolveEvents(old *Record) (*Record, Findings) { return c.evolve(old, nil) }

// evolve implements the Evolve methods. See shapeComparison for whyNotKept.
func (c *Codec) evolve(old *Record, whyNotKept func(path, name string) string) (*Record, Findings) {
	next := c.record()
	if old == nil {
		return next, Findings{}
	}
	next.EnumNames = old.EnumNames
	next.Older = map[int]olderVersion{}
	noReleaseStoredIt := c.version > old.Version || c.version == old.Version && old.NeverStored
	next.NeverStored = next.HasLower && noReleaseStoredIt
	maps.Copy(next.Older, old.Older)
	d := &shapeComparison{whyNotKept: whyNotKept, newVersionAdvice: fmt.Sprintf(
		"set Version to %d with a Lift and a Lower function, and remove Lower in the release after that", old.Version+1)}
	switch previous, recorded := old.Older[c.version]; {
	case c.version == old.Version && next.NeverStored: // no data has this version yet, so its shape may still change
	case c.version == old.Version:
		if old.NeverStored {
			d.newVersionAdvice = "keep Lower for another release"
		}
		d.compare("", old.Shape, next.Shape)
	case c.version == old.Version+1:
		next.Older[old.Version] = newOlderVersion(old.Shape)
		if !next.HasLower {
			d.addBreaking("version %d is stored at once, so old members can't load it. Add a Lower function that returns version %d, "+
				"and remove it in the next release", c.version, old.Version)
		}
	case c.version == old.Version-1 && old.NeverStored && recorded: // a rollback
		delete(next.Older, c.version)
		d.compare("", previous.Shape, next.Shape)
	default:
		d.addBreaking("Version changed from %d to %d, so one release can't load the other's data. Never lower it, and raise it by one "+
			"in a release", old.Version, c.version)
		return next, d.Findings
	}
	switch {
	case !next.HasLift && c.version > 1 && (old.HasLift || len(next.Older) > 0):
		d.addBreaking("there is no Lift function, so data of earlier versions can't be loaded. Add one, and keep it for good")
	case next.HasLift:
		c.checkOlderVersions(old, next, &d.Findings)
	}
	if next.HasLower && c.version > old.Version {
		d.addCaution("version %d is new. Keep Lower, and store nothing that version %d can't hold, until every member runs this release",
			c.version, old.Version)
	} else if old.NeverStored && !next.HasLower && c.version == old.Version {
		d.addCaution("version %d is now stored. Release this only after every member runs the release with Lower", c.version)
	}
	return next, d.Findings
}

// EvolveSnapshot is EvolveState for a journal. A snapshot that would now be encoded differently is rebuilt from the
// events, so only the changes that escape that check are breaking. With a Lift function, the events may be incomplete.
func (c *Codec) EvolveSnapshot(old *Record) (*Record, Findings) {
	if old == nil || old.HasLift || c.lift != nil {
		return c.evolve(old, nil)
	}
	next := c.record()
	next.EnumNames = old.EnumNames
	var d shapeComparison
	var f Findings
	if c.version == old.Version {
		d.compare("", old.Shape, next.Shape)
	}
	for _, change := range d.undetectable {
		f.addBreaking("%s, but existing snapshots would not be rebuilt. Set State.Version to %d", change, c.version+1)
	}
	return next, f
}
