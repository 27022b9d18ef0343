package route

import (
	"errors"
	"fmt"
	"regexp"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Guide is the file that holds the agendas, relative to the course root.
const Guide = "slides/INSTRUCTOR.md"

// A Day is a section of the [Guide] that has a table with the columns Start, Minutes and Activity.
type Day struct {
	Agenda       string // "two-days"; the days that share it are one agenda
	Heading      string // "Two days: day 1 (480 minutes)"
	Line         int    // of the heading
	Introduction string // the text before the table
	Rows         []Row
}

// A Row is an activity of a [Day]. It is an exercise, a range of slides, or something else, such as a break.
type Row struct {
	Line                     int
	Start, Minutes, Activity string // the cells

	Exercise    *Exercise
	First, Last string // the titles of a range of slides
	Lab         bool   // the class runs a lab during those slides
	Err         error  // why the row is invalid, or nil
}

var (
	heading   = regexp.MustCompile(`^#+\s+(([^:(]+).*)`)
	tableHead = regexp.MustCompile(`(?i)^\|? ?Start ?\| ?Minutes ?\|`)
	tableRule = regexp.MustCompile(`^[-|: ]+$`)
	// firstRow recognizes an agenda whose table has other column headings.
	firstRow   = regexp.MustCompile(`^\|? ?\d+:\d\d ?\||^\|[^|]*\|[^|]*\| ?Exercise \S+ ?\|`)
	slideRange = regexp.MustCompile(`^\*([^*]+)\*(?: to \*([^*]+)\*)?$`)
	// nearExercise matches slips such as "exercise:" and "exercises".
	nearExercise = regexp.MustCompile(`^ex[cers]+i[csz]es?:?$`)
)

// ParseAgendas returns the days in the text of the [Guide]. The amount of white space makes no difference.
// A mistake is reported in [Row.Err], so that it doesn't affect the other agendas.
func ParseAgendas(c *Course, guide string) []*Day {
	var days []*Day
	day, inTable := &Day{}, false
	for i, line := range strings.Split(guide, "\n") {
		line = strings.Join(strings.Fields(line), " ")
		switch m := heading.FindStringSubmatch(line); {
		case m != nil:
			day, inTable = &Day{Agenda: course.Slug(m[2]), Heading: m[1], Line: i + 1}, false
		case line == "":
			inTable = false
		case tableRule.MatchString(line):
		case tableHead.MatchString(line):
			inTable = true
		case inTable && strings.Contains(line, "|"), firstRow.MatchString(line):
			if len(day.Rows) == 0 {
				days = append(days, day)
			}
			row := Row{Line: i + 1}
			row.Err = row.parse(c, line)
			day.Rows, inTable = append(day.Rows, row), true
		case len(day.Rows) == 0:
			day.Introduction += line + " "
		}
	}
	return days
}

func (r *Row) parse(c *Course, line string) (err error) {
	cells := strings.Split(strings.TrimSuffix(strings.TrimPrefix(line, "|"), "|"), "|")
	if len(cells) < 3 {
		r.Activity = line
		return errors.New("a row needs three cells: the start, the minutes and the activity")
	}
	r.Start, r.Minutes, r.Activity = strings.TrimSpace(cells[0]), strings.TrimSpace(cells[1]), strings.TrimSpace(cells[2])
	kind, rest, _ := strings.Cut(r.Activity, " ")
	kind = strings.ToLower(kind)
	r.Lab = kind == "lab" && strings.HasPrefix(rest, "*")
	switch {
	case kind == "exercise":
		r.Exercise, err = c.Exercise(rest)
	case nearExercise.MatchString(kind):
		if e, unknown := c.Exercise(rest); unknown == nil {
			return fmt.Errorf("write it as %q", "Exercise "+e.Title)
		}
	case r.Lab, (kind == "slides" || kind == "slide") && strings.ContainsAny(rest, "*_`\""): // "Slide review" names no slides
		m := slideRange.FindStringSubmatch(rest)
		if m == nil {
			return errors.New("name the slides as *Title*, or as *First title* to *Last title*")
		}
		if r.First, r.Last = m[1], m[2]; r.Last == "" {
			r.Last = r.First
		}
	}
	return err
}

// Wrap returns err, preceded by the position and the activity of r.
func (r *Row) Wrap(err error) error {
	return fmt.Errorf("%s:%d: row %q: %w", Guide, r.Line, r.Activity, err)
}
