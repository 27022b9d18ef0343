// Package agenda reads which exercises a class does from the tables in the instructor's guide.
package agenda

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Guide is the file that holds the agendas, relative to the course root.
const Guide = "slides/INSTRUCTOR.md"

// All is the name of the zero [Agenda].
const All = "all"

// Agenda is the part of the course that a class does. The zero Agenda is the whole course.
type Agenda struct {
	Name string   `json:"name"`      // "one-day"
	IDs  []string `json:"exercises"` // in the order of the class
}

var (
	heading     = regexp.MustCompile(`^#+ ([^:(]+)`) // "Two days: day 1" and "Two days: day 2" are one agenda
	exerciseRow = regexp.MustCompile(`^\|[^|]*\|[^|]*\| *Exercise (\S+) *\|`)
	word        = regexp.MustCompile(`[\pL\pN]+`)
)

// Load returns the named agenda of c.
func Load(c *course.Course, name string) (Agenda, error) {
	if name = normalize(name); name == All {
		return Agenda{}, nil
	}
	text, err := os.ReadFile(filepath.Join(c.Root, filepath.FromSlash(Guide)))
	if err != nil {
		return Agenda{}, fmt.Errorf("cannot read the agendas: %w", err)
	}
	ids, section := map[string][]string{}, ""
	for line := range strings.Lines(string(text)) {
		if m := heading.FindStringSubmatch(line); m != nil {
			section = normalize(m[1])
		} else if m := exerciseRow.FindStringSubmatch(line); m != nil {
			ids[section] = append(ids[section], m[1])
		}
	}
	if ids[name] == nil {
		names := append(slices.Sorted(maps.Keys(ids)), All)
		return Agenda{}, fmt.Errorf("unknown agenda %q; the agendas are %s", name, strings.Join(names, ", "))
	}
	for _, id := range ids[name] {
		if _, err := c.Exercise(id); err != nil {
			return Agenda{}, fmt.Errorf("%s: agenda %s: %w", Guide, name, err)
		}
	}
	return Agenda{Name: name, IDs: ids[name]}, nil
}

// normalize turns "One day" into "one-day".
func normalize(name string) string {
	return strings.Join(word.FindAllString(strings.ToLower(name), -1), "-")
}

// IsZero reports whether a is the whole course.
func (a Agenda) IsZero() bool { return len(a.IDs) == 0 }

// String returns the name of a. It is safe to print even if a came over the network.
func (a Agenda) String() string { return normalize(a.Name) }

// Exercises returns the exercises of a, in order. It omits those that c lacks, because an instructor may
// have another version of the course. If none is left, it returns the whole course.
func (a Agenda) Exercises(c *course.Course) []*course.Exercise {
	var exercises []*course.Exercise
	for _, id := range a.IDs {
		if e, err := c.Exercise(id); err == nil {
			exercises = append(exercises, e)
		}
	}
	if len(exercises) == 0 {
		return c.Exercises()
	}
	return exercises
}
