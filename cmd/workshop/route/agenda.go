package route

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// Guide is the file that holds the agendas, relative to the course root.
const Guide = "slides/INSTRUCTOR.md"

// A Day is a section of the [Guide] that has a table with the columns Start, Minutes and Activity. It includes its
// subsections, except those whose headings state their own minutes.
type Day struct {
	Agenda       string // "two-days"; the days that share it are one agenda
	Heading      string // "Two days: day 1 (480 minutes)"
	Line         int    // of the heading
	Introduction string // the text before the table
	Rows         []Row

	level int // of the heading
}

// A Row is an activity of a [Day]. It is an exercise, a range of slides, or something else, such as a break.
type Row struct {
	Line     int
	Start    string
	Minutes  int
	Activity string // without bold type and links, and with asterisks for emphasis

	Exercise    *Exercise
	First, Last string // the titles of a range of slides
	Lab         bool   // the class runs a lab during those slides
	Err         error  // why the row is invalid, or nil
}

var (
	// inert matches comments and code blocks.
	inert        = regexp.MustCompile("(?ms)<!--.*?-->|^```.*?^```")
	heading      = regexp.MustCompile(`^(#+)\s+(([^:(]+).*)`)
	timedHeading = regexp.MustCompile(`\(\d+ minutes\)`)
	tableHead    = regexp.MustCompile(`(?i)^\|? ?Start ?\| ?Minutes ?\|`)
	tableRule    = regexp.MustCompile(`^[-|: ]+$`)
	// firstRow recognizes an agenda whose table has other column headings.
	firstRow = regexp.MustCompile(`^\|? ?\d+:\d\d ?\||^\|[^|]*\|[^|]*\| ?Exercise \S+ ?\|`)

	decoration = regexp.MustCompile(`\*\*|__|\[([^]]*)\]\([^)]*\)`) // bold type, or a link and its text
	underscore = regexp.MustCompile(`\b_|_\b`)
	slideRange = regexp.MustCompile(`^\*([^*]+)\*(?: to \*([^*]+)\*)?$`)
	// nearExercise matches slips such as "exercise:" and "exercises".
	nearExercise = regexp.MustCompile(`^\W*ex[cers]+i[csz]es?\W*$`)
	nearLab      = regexp.MustCompile(`^(lab-wallet|(lab-)?(the-)?wallet-lab)$`) // matches a slug
)

// ParseAgendas returns the days in the text of the [Guide]. The amount of white space makes no difference.
// A mistake is reported in [Row.Err], so that it doesn't affect the other agendas.
func ParseAgendas(c *Course, guide string) []*Day {
	var days []*Day
	day, inTable := &Day{}, false
	source := strings.Split(guide, "\n")
	guide = inert.ReplaceAllStringFunc(guide, func(text string) string { return strings.Repeat("\n", strings.Count(text, "\n")) })
	for i, line := range strings.Split(guide, "\n") {
		line = strings.Join(strings.Fields(decoration.ReplaceAllString(line, "$1")), " ")
		switch m := heading.FindStringSubmatch(line); {
		case m != nil:
			if next := (&Day{Agenda: course.Slug(m[3]), Heading: m[2], Line: i + 1, level: len(m[1])}); !day.includes(next) {
				day = next
			}
			inTable = false
		case line == "":
			inTable = inTable && strings.TrimSpace(source[i]) != "" // a comment doesn't end a table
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

// includes reports whether a later section is a part of d, such as its afternoon.
func (d *Day) includes(section *Day) bool {
	isDay := len(d.Rows) > 0 || timedHeading.MatchString(d.Heading)
	return isDay && section.level > d.level && !timedHeading.MatchString(section.Heading)
}

func (r *Row) parse(c *Course, line string) error {
	cells := strings.Split(strings.TrimSuffix(strings.TrimPrefix(line, "|"), "|"), "|")
	if len(cells) < 3 {
		r.Activity = line
		return errors.New("a row needs three cells: the start, the minutes and the activity")
	}
	r.Start, r.Activity = strings.TrimSpace(cells[0]), underscore.ReplaceAllString(strings.TrimSpace(cells[2]), "*")
	return cmp.Or(r.parseActivity(c), r.parseMinutes(strings.TrimSpace(cells[1])))
}

func (r *Row) parseMinutes(cell string) error {
	minutes, err := strconv.ParseUint(cell, 10, 16)
	if err != nil {
		return fmt.Errorf("the minutes must be a number, not %q", cell)
	}
	if r.Minutes = int(minutes); r.Minutes == 0 && r.Exercise != nil {
		return errors.New("an exercise needs at least a minute; to leave it out, delete the row")
	}
	return nil
}

func (r *Row) parseActivity(c *Course) (err error) {
	const marks = "*`"
	kind, rest, _ := strings.Cut(r.Activity, " ")
	kind = strings.ToLower(strings.Trim(kind, marks))
	r.Lab = kind == "lab" && strings.HasPrefix(rest, "*")
	switch {
	case kind == "exercise":
		r.Exercise, err = c.Exercise(strings.Trim(rest, marks))
		return err
	case r.Lab, (kind == "slides" || kind == "slide") && strings.ContainsAny(rest, marks+`"“`): // "Slide review" names no slides
		m := slideRange.FindStringSubmatch(rest)
		if m == nil {
			return errors.New("name the slides as *Title*, or as *First title* to *Last title*")
		}
		r.First, r.Last = m[1], cmp.Or(m[2], m[1])
		return nil
	case nearLab.MatchString(course.Slug(r.Activity)):
		return errors.New(`name the slide of the lab, as in "Lab *The scoreboard*"`)
	case !nearExercise.MatchString(kind):
		rest = r.Activity
	}
	if e, unknown := c.Exercise(strings.Trim(rest, marks)); unknown == nil {
		return fmt.Errorf("write it as %q, or reword it if it is not that exercise", "Exercise "+e.Title)
	}
	return nil
}

// Wrap returns err, preceded by the position and the activity of r.
func (r *Row) Wrap(err error) error {
	return fmt.Errorf("%s:%d: row %q: %w", Guide, r.Line, r.Activity, err)
}
