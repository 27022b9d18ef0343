// Package agenda defines an agenda in the form that a learner saves and a room sends.
package agenda

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/internal/textfile"
)

// Guide is the file that holds the agendas, relative to the course root.
const Guide = route.Guide

// All is the name of the zero [Agenda].
const All = "all"

// Agenda is the part of the course that a class does. The zero Agenda is the whole course.
//
// It is a copy of a table in the [Guide], which [Agenda.Refresh] keeps up to date.
type Agenda struct {
	Name    string         `json:"name"`              // "one-day"
	IDs     []string       `json:"exercises"`         // in the order of the class
	Minutes map[string]int `json:"minutes,omitempty"` // keyed by ID
	// Table is a checksum of this clone's table of that name, as it was when the copy was made. It is empty if there was
	// no valid table. The copy itself differs from that table if it came from a room.
	Table string `json:"table,omitempty"`
	// Prelude is the ID of an exercise that comes before those of the table, or "". IDs includes it.
	Prelude string `json:"prelude,omitempty"`
}

// Default returns the agenda of a newcomer: the course's first exercise, which a class may leave out, and then the cluster day.
// If an instructor has removed or broken that table, it returns the whole course.
func Default(c *course.Course) Agenda {
	day, err := Load(c, "cluster-day")
	if err != nil {
		return Agenda{}
	}
	return day.withPrelude(c.Exercises()[0].ID)
}

// withPrelude returns a with the given [Agenda.Prelude].
func (a Agenda) withPrelude(id string) Agenda {
	a.Prelude = id
	if id != "" && !slices.Contains(a.IDs, id) {
		a.IDs = slices.Concat([]string{id}, a.IDs)
	}
	return a
}

// Load returns the named agenda of c.
func Load(c *course.Course, name string) (Agenda, error) {
	if name = course.Slug(name); name == All {
		return Agenda{}, nil
	}
	text, err := textfile.Read(filepath.Join(c.Root, filepath.FromSlash(Guide)))
	if err != nil {
		return Agenda{}, fmt.Errorf("cannot read the agendas: %w", err)
	}
	a, names := Agenda{Name: name, Minutes: map[string]int{}}, map[string]bool{}
	var faults []error
	for _, day := range route.ParseAgendas(c, string(text)) {
		for _, row := range day.Rows {
			if row.Exercise != nil {
				names[day.Agenda] = true
			}
			switch {
			case day.Agenda != name:
			case row.Err != nil:
				faults = append(faults, row.Wrap(row.Err))
			case row.Exercise != nil:
				a.IDs = append(a.IDs, row.Exercise.ID)
				a.Minutes[row.Exercise.ID] += row.Minutes // an exercise may continue after a break
			}
		}
	}
	if len(faults) > 0 {
		return Agenda{}, errors.Join(faults...)
	}
	if a.IsZero() {
		known := append(slices.Sorted(maps.Keys(names)), All)
		return Agenda{}, fmt.Errorf("unknown agenda %q; the agendas are %s", name, strings.Join(known, ", "))
	}
	a.Table = fmt.Sprintf("%.8x", sha256.Sum256(fmt.Append(nil, a.IDs, a.Minutes)))
	return a, nil
}

// Adopt returns the copy to save of an agenda that came from a room. The instructor's table may be newer than that of c,
// so the copy stands until the table of c changes.
func (a Agenda) Adopt(c *course.Course) Agenda {
	own, _ := Load(c, a.Name) // c need not have this agenda
	a.Table = own.Table
	return a
}

// Refresh returns the agenda in the table of c if that has changed since a was copied, and otherwise a. If the table has
// become invalid, it returns the exercises of a along with the reason. A call on that result doesn't repeat the error.
func (a Agenda) Refresh(c *course.Course) (Agenda, error) {
	if a.IsZero() {
		return a, nil
	}
	latest, err := Load(c, a.Name)
	switch {
	case latest.Table == a.Table:
		return a, nil
	case err != nil:
		a.Table = ""
		return a, err
	}
	return latest.withPrelude(a.Prelude), nil
}

// MinutesOf returns the time that a gives to e, or else the estimate in the manifest.
func (a Agenda) MinutesOf(e *course.Exercise) int {
	if minutes := a.Minutes[e.ID]; minutes > 0 {
		return minutes
	}
	return e.Minutes
}

// IsZero reports whether a is the whole course.
func (a Agenda) IsZero() bool { return len(a.IDs) == 0 }

// String returns the name of a. It is safe to print even if a came over the network.
func (a Agenda) String() string { return course.Slug(a.Name) }

// Exercises returns the exercises of a, in order. It omits those that c lacks, because an instructor may
// have another version of the course. If none is left, it returns the whole course.
func (a Agenda) Exercises(c *course.Course) []*course.Exercise {
	return route.New(c, route.Learner{Agenda: a.IDs}).Exercises()
}
