package slides

import (
	"errors"
	"fmt"
	"html/template"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/present"

	"github.com/protocluster/workshop/cmd/workshop/route"
	"github.com/protocluster/workshop/internal/textfile"
)

var agendaHeading = regexp.MustCompile(`^(.+) \((\d+) minutes\)$`)

// readAgendas returns a deck for each day of the agendas in file. The deck consists of the slides of chapters that the rows name.
//
// Every row must start when the previous one ends, the total must match the section's heading, and each lab needs a row.
// Violations are the deck's Problems.
func readAgendas(file string, c *route.Course, chapters []*Deck) ([]*Deck, error) {
	text, err := textfile.Read(file)
	if err != nil {
		return nil, fmt.Errorf("slides: %w", err)
	}
	var decks []*Deck
	days := route.ParseAgendas(c, string(text))
	for _, day := range days {
		a := &agenda{name: day.Agenda, file: file, chapters: chapters}
		way := routeOf(c, days, day.Agenda)
		for i := range day.Rows {
			a.add(&day.Rows[i])
			a.checkLab(way, &day.Rows[i], day.Rows[i+1:])
		}
		decks = append(decks, a.finish(day))
	}
	if len(decks) == 0 {
		return nil, fmt.Errorf("slides: no agendas in %s", file)
	}
	return decks, nil
}

// routeOf returns the route of a learner who follows the named agenda.
func routeOf(c *route.Course, days []*route.Day, name string) *route.Route {
	var ids []string
	for _, day := range days {
		for _, row := range day.Rows {
			if day.Agenda == name && row.Exercise != nil {
				ids = append(ids, row.Exercise.ID)
			}
		}
	}
	return route.New(c, route.Learner{Agenda: ids})
}

// An agenda is a day's deck while it is being assembled.
type agenda struct {
	name     string
	file     string
	chapters []*Deck

	minutes  int // total of the rows
	slides   []Slide
	problems []Problem
	err      error
}

func (a *agenda) report(line int, format string, args ...any) {
	a.problems = append(a.problems, Problem{a.file, line, fmt.Sprintf(format, args...)})
}

// reject reports a row whose slides are missing from the deck.
func (a *agenda) reject(row *route.Row, err error) {
	a.report(row.Line, "%v", err)
	a.err = errors.Join(a.err, row.Wrap(err))
}

// finish checks the total of the rows, and returns the day's deck.
func (a *agenda) finish(day *route.Day) *Deck {
	title, minutes := day.Heading, ""
	if m := agendaHeading.FindStringSubmatch(day.Heading); m != nil {
		title, minutes = m[1], m[2]
	}
	if minutes != strconv.Itoa(a.minutes) {
		a.report(day.Line, "the rows add up to %d minutes, but the heading is %q", a.minutes, day.Heading)
	}
	subtitle, _, _ := strings.Cut(day.Introduction, ". ")
	return &Deck{
		File:     filepath.Join(filepath.Dir(a.file), route.Slug(title)+".slide"),
		Title:    title,
		Subtitle: strings.TrimSpace(subtitle),
		Slides:   a.slides,
		Problems: a.problems,
		Err:      a.err,
		agenda:   true,
	}
}

// add checks a row and appends its slides.
func (a *agenda) add(row *route.Row) {
	slides, err := a.slidesOf(row)
	if err != nil {
		a.reject(row, err)
	} else if want := clock(a.minutes); row.Start != want {
		a.report(row.Line, "the row should start at %s, not %s", want, row.Start)
	}
	estimated, done := 0, 0
	for _, s := range slides {
		estimated += max(s.Minutes, 1)
	}
	// The slides share the row's minutes, in proportion to the estimates in their notes.
	due := func() int { return a.minutes + (row.Minutes*done+estimated/2)/estimated }
	for _, s := range slides {
		from := due()
		done += max(s.Minutes, 1)
		a.slides = append(a.slides, a.schedule(s, from, due()))
	}
	a.minutes += row.Minutes
}

// schedule returns a copy of s for a time on the agenda. It also fills in the agenda's name where s shows how to choose it.
func (a *agenda) schedule(s Slide, from, until int) Slide {
	s.Notes = append(slices.Clone(s.Notes), fmt.Sprintf("On the agenda: %s to %s.", clock(from), clock(until)))
	if rest, ok := strings.CutPrefix(s.Notes[0], fmt.Sprintf("%d min.", s.Minutes)); ok {
		s.Notes[0] = fmt.Sprintf("%d min.%s", until-from, rest)
	}
	s.Minutes, s.Elems = until-from, slices.Clone(s.Elems)
	for i, e := range s.Elems {
		if text, ok := e.(present.HTML); ok {
			named := strings.ReplaceAll(string(text.HTML), "-agenda NAME", "-agenda "+a.name)
			s.Elems[i] = present.HTML{HTML: template.HTML(named)} //nolint:gosec // A slug needs no escaping.
		}
	}
	return s
}

// checkLab reports an exercise that way follows with a lab, unless one of the later rows gives the lab time before the next exercise.
func (a *agenda) checkLab(way *route.Route, row *route.Row, later []route.Row) {
	isItsLab := func(s *route.Stop) bool { return s.Kind == route.Lab && s.Exercise == row.Exercise }
	if !slices.ContainsFunc(way.Stops(), isItsLab) {
		return
	}
	if i := slices.IndexFunc(later, func(r route.Row) bool { return r.Lab || r.Exercise != nil }); i < 0 || !later[i].Lab {
		a.report(row.Line, `%s leads to a lab; add a row "Lab *Title of its slide*" before the next exercise`, row.Exercise.Title)
	}
}

// clock formats the time since the start of an agenda.
func clock(minutes int) string { return fmt.Sprintf("%d:%02d", minutes/60, minutes%60) }

// slidesOf returns the slides for an exercise, a range of slides, or any other activity.
func (a *agenda) slidesOf(row *route.Row) ([]Slide, error) {
	switch {
	case row.Err != nil:
		return nil, row.Err
	case row.Exercise != nil:
		return a.exerciseSlide(row.Exercise)
	case row.First != "":
		return a.slideRange(row.First, row.Last)
	}
	for _, d := range a.chapters {
		if slices.ContainsFunc(d.Slides, func(s Slide) bool { return nearlyNames(row.Activity, s) }) {
			return nil, errors.New(`begin with "Slides" or "Lab", and put the title of each slide between asterisks`)
		}
	}
	return []Slide{interlude(row.Activity, row.Minutes)}, nil
}

// nearlyNames reports whether an activity would name s, but for its first word or its asterisks.
func nearlyNames(activity string, s Slide) bool {
	if strings.HasPrefix(activity, "*") {
		activity = "Slides " + activity
	}
	kind, rest, _ := strings.Cut(route.Slug(activity), "-")
	return slices.Contains([]string{"slides", "slide", "lab"}, kind) && strings.HasPrefix(rest+"-", route.Slug(s.Title)+"-")
}

func (a *agenda) exerciseSlide(e *route.Exercise) ([]Slide, error) {
	for _, d := range a.chapters {
		if i := slices.IndexFunc(d.Slides, func(s Slide) bool { return strings.HasPrefix(s.Title, "Exercise "+e.ID+": ") }); i >= 0 {
			return d.Slides[i : i+1], nil
		}
	}
	return nil, fmt.Errorf("no deck has a slide for %s", e.Title)
}

func (a *agenda) slideRange(first, last string) ([]Slide, error) {
	for _, d := range a.chapters {
		if from, to := d.slide(first), d.slide(last); from >= 0 && to >= from {
			// An exercise needs a row of its own.
			return slices.DeleteFunc(slices.Clone(d.Slides[from:to+1]), func(s Slide) bool { return s.Heading().Kind == "Exercise" }), nil
		}
	}
	return nil, fmt.Errorf("no deck has slides %q to %q", first, last)
}

// interlude returns a slide for an activity that has none, such as a break. The text after a
// colon goes in the notes.
func interlude(activity string, minutes int) Slide {
	title, notes, _ := strings.Cut(activity, ": ")
	length := template.HTML(fmt.Sprintf("<p>%d minutes</p>", minutes)) //nolint:gosec // A number needs no escaping.
	return Slide{
		Title:     title,
		Minutes:   minutes,
		Notes:     []string{fmt.Sprintf("%d min. %s", minutes, notes)},
		Elems:     []present.Elem{present.HTML{HTML: length}},
		interlude: true,
	}
}

// slide returns the index of the slide with the given title, or -1 if there is none. It ignores case and punctuation.
func (d *Deck) slide(title string) int {
	return slices.IndexFunc(d.Slides, func(s Slide) bool { return route.Slug(s.Title) == route.Slug(title) })
}
