package slides

import (
	"fmt"
	"html/template"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/tools/present"
)

var (
	agendaHeading = regexp.MustCompile(`^#+ (.+) \((\d+) minutes\)$`)
	notInName     = regexp.MustCompile(`[^a-z0-9]+`)
)

// readAgendas returns a deck for each section of file that has a table with the columns Start,
// Minutes and Activity. The deck consists of the slides of chapters that the rows name.
//
// Every row must start when the previous one ends, the total must match the section's heading,
// and slides must get the time that their notes specify. Violations are the deck's Problems.
func readAgendas(file string, chapters []*Deck) ([]*Deck, error) {
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("slides: %w", err)
	}
	var decks []*Deck
	a := &agenda{file: file, chapters: chapters}
	for i, line := range strings.Split(string(text)+"\n#", "\n") { // The extra heading ends the last section.
		switch cells := strings.Split(line, " | "); {
		case strings.HasPrefix(line, "#"):
			if a.inTable {
				decks = append(decks, a.finish())
			}
			a = &agenda{file: file, chapters: chapters, heading: line, headingLine: i + 1}
		case len(cells) == 3:
			a.row(i+1, strings.TrimPrefix(cells[0], "| "), cells[1], strings.TrimSuffix(cells[2], " |"))
		case !a.inTable:
			a.introduction += line + " "
		}
	}
	if len(decks) == 0 {
		return nil, fmt.Errorf("slides: no agendas in %s", file)
	}
	return decks, nil
}

// An agenda is a section of a file, as far as readAgendas has read it.
type agenda struct {
	file     string
	chapters []*Deck

	heading      string
	headingLine  int
	introduction string // the text before the table
	inTable      bool
	minutes      int // total of the rows
	slides       []Slide
	problems     []Problem
}

func (a *agenda) report(line int, format string, args ...any) {
	a.problems = append(a.problems, Problem{a.file, line, fmt.Sprintf(format, args...)})
}

// finish checks the total of the rows, and returns the agenda's deck.
func (a *agenda) finish() *Deck {
	title, minutes := strings.TrimLeft(a.heading, "# "), ""
	if m := agendaHeading.FindStringSubmatch(a.heading); m != nil {
		title, minutes = m[1], m[2]
	}
	if minutes != strconv.Itoa(a.minutes) {
		a.report(a.headingLine, "the rows add up to %d minutes, but the heading is %q", a.minutes, a.heading)
	}
	subtitle, _, _ := strings.Cut(a.introduction, ". ")
	return &Deck{
		File:     filepath.Join(filepath.Dir(a.file), notInName.ReplaceAllString(strings.ToLower(title), "-")+".slide"),
		Title:    title,
		Subtitle: strings.TrimSpace(subtitle),
		Slides:   a.slides,
		Problems: a.problems,
		agenda:   true,
	}
}

// row checks one table row and appends its slides. It ignores tables that are not agendas.
func (a *agenda) row(line int, start, minutes, activity string) {
	if start == "Start" && minutes == "Minutes" {
		a.inTable = true
		return
	}
	n, err := strconv.Atoi(minutes)
	if !a.inTable || err != nil {
		return
	}
	if want := clock(a.minutes); start != want {
		a.report(line, "the row should start at %s, not %s", want, start)
	}
	slides, err := a.slidesOf(activity, n)
	total := 0
	for _, s := range slides {
		due := a.minutes + total
		s.Notes = append(slices.Clip(s.Notes), fmt.Sprintf("On the agenda: %s to %s.", clock(due), clock(due+s.Minutes)))
		a.slides = append(a.slides, s)
		total += s.Minutes
	}
	if err != nil {
		a.report(line, "%v", err)
	} else if total != n {
		a.report(line, "%s should take %d minutes, not %d", activity, total, n)
	}
	a.minutes += n
}

// clock formats the time since the start of an agenda.
func clock(minutes int) string { return fmt.Sprintf("%d:%02d", minutes/60, minutes%60) }

// slidesOf returns the slides for an exercise, a range of slides, or any other activity.
func (a *agenda) slidesOf(activity string, minutes int) ([]Slide, error) {
	if strings.HasPrefix(activity, "Exercise ") {
		for _, d := range a.chapters {
			if i := slices.IndexFunc(d.Slides, func(s Slide) bool { return strings.HasPrefix(s.Title, activity+": ") }); i >= 0 {
				return d.Slides[i : i+1], nil
			}
		}
		return nil, fmt.Errorf("unknown exercise %s", strings.TrimPrefix(activity, "Exercise "))
	}
	names, ok := strings.CutPrefix(activity, "Slides *")
	if !ok {
		return []Slide{interlude(activity, minutes)}, nil
	}
	first, last, several := strings.Cut(strings.TrimSuffix(names, "*"), "* to *")
	if !several {
		last = first
	}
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

// slide returns the index of the slide with the given title, or -1 if there is none.
func (d *Deck) slide(title string) int {
	return slices.IndexFunc(d.Slides, func(s Slide) bool { return s.Title == title })
}
