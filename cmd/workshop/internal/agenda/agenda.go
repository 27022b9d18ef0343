// Package agenda defines an agenda in the form that a learner saves and a room sends.
package agenda

import (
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
type Agenda struct {
	Name string   `json:"name"`      // "one-day"
	IDs  []string `json:"exercises"` // in the order of the class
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
	ids := map[string][]string{}
	var faults []error
	for _, day := range route.ParseAgendas(c, string(text)) {
		for _, row := range day.Rows {
			if row.Exercise != nil {
				ids[day.Agenda] = append(ids[day.Agenda], row.Exercise.ID)
			} else if row.Err != nil && day.Agenda == name {
				faults = append(faults, row.Wrap(row.Err))
			}
		}
	}
	if len(faults) > 0 {
		return Agenda{}, errors.Join(faults...)
	}
	if ids[name] == nil {
		names := append(slices.Sorted(maps.Keys(ids)), All)
		return Agenda{}, fmt.Errorf("unknown agenda %q; the agendas are %s", name, strings.Join(names, ", "))
	}
	return Agenda{Name: name, IDs: ids[name]}, nil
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
