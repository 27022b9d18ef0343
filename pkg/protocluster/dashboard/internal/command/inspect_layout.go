package command

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/document"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// This file lays out an inspection as a document.

func (in *inspection) document() *document.Document {
	sections := []document.Section{in.unlessUnread("incoming", in.Incoming.section("Posted calls to it", in.At)),
		in.unlessUnread("outgoing", in.Outgoing.section("Posted calls from it", in.At)), in.callSection()}
	if in.Waiting.Count > 0 {
		sections = slices.Insert(sections, 1, in.waitingSection())
	}
	if !in.Stateless {
		sections = append(sections, in.unlessUnread("state", in.stateSection()))
		if len(in.Stored.Events) > 0 {
			sections = append(sections, in.eventSection())
		}
		sections = append(sections, in.reminderSections()...)
	}
	if recent := in.recentSection(); len(recent.Rows) > 0 {
		sections = append(sections, recent)
	}
	if sections = append(sections, in.activationSection()); len(in.Similar) > 0 {
		similar := document.Section{Title: "Identities that begin with this name", Header: []string{"Identity"}}
		for _, id := range in.Similar {
			similar.Rows = append(similar.Rows, document.Row{Cells: []document.Cell{document.IdentityCell(id)}})
		}
		sections = slices.Insert(sections, 0, similar)
	}
	return &document.Document{Title: in.Identity, Findings: in.Findings, Sections: sections}
}

func (in *inspection) waitingSection() document.Section {
	w := in.Waiting
	s := document.Section{Title: "The first of those calls", Code: w.Request,
		Empty: display.Number(w.Count, "call waits", "calls wait") + " for it."}
	if w.More {
		s.Empty = "At least " + s.Empty
	}
	if w.Withheld {
		s.Note = "The request is not shown. To show it, start the members with -dashboard-inspect (ReporterConfig.Inspect)."
	} else if w.Request != "" {
		s.Empty += " The first has this request:"
	}
	return s
}

// unlessUnread returns s, or the error that occurred while reading the given part.
func (in *inspection) unlessUnread(part string, s document.Section) document.Section {
	if why, failed := in.Unread[part]; failed {
		return document.Section{Title: s.Title, Empty: "Unknown: " + why}
	}
	return s
}

func (in *inspection) callSection() document.Section {
	s := document.Section{Title: "Calls by method",
		Header: []string{"Method", "Calls", "Errors", "Waiting", "In the handler", "Encoding", "In the database"}}
	timing := func(t timingRow, samples uint64) document.Cell {
		if samples == 0 {
			return document.Cell{Text: "-"}
		}
		return document.Cell{Text: fmt.Sprintf("%s (max %s)", display.Elapsed(t.Recent), display.Elapsed(t.Longest)),
			Alert: t.Recent >= slowCall.Seconds()}
	}
	for i := range in.Calls {
		m := &in.Calls[i]
		cells := document.Texts(m.Method, strconv.FormatUint(m.Calls, 10), strconv.FormatUint(m.Errors, 10))
		s.Rows = append(s.Rows, document.Row{Cells: append(cells,
			timing(m.Queue, m.Calls), timing(m.Handler, m.Calls), timing(m.Encoding, m.Calls), timing(m.Save, m.Saves))})
	}
	s.Empty = "No member remembers any."
	if len(s.Rows) > 0 {
		s.Note = "Times are means of about the last eight calls. Counts and maxima are for one activation."
	}
	return s
}

func (in *inspection) recentSection() document.Section {
	s := document.Section{Title: "Recent calls",
		Header: []string{"Began", "Method", "Waiting", "In the handler", "Encoding", "In the database", "Note"}}
	for i := 0; i < len(in.Activations) && len(s.Rows) == 0; i++ {
		for _, m := range in.Activations[i].Last {
			cells := document.Texts(display.Relative(m.At, in.At), cmp.Or(m.Method, m.Type),
				display.Elapsed(m.Waited/1000), display.Elapsed(max(m.Took-m.Paused, 0)/1000), display.Elapsed(m.Encoded/1000), "-")
			if m.Saved > 0 {
				cells[len(cells)-1].Text = display.Elapsed(m.Saved / 1000)
			}
			s.Rows = append(s.Rows, document.Row{Cells: append(cells, document.Cell{Text: m.Label(), Alert: m.Outcome == "panicked"})})
		}
	}
	return s
}

func (in *inspection) stateSection() document.Section {
	s, stored := document.Section{Title: "State", Code: in.Stored.State}, &in.Stored
	if stored.Version == 0 {
		s.Empty = "Nothing is stored."
		return s
	}
	s.Empty = fmt.Sprintf("Version %d, saved %s.", stored.Version, display.Relative(stored.Changed, in.At))
	if stored.Bytes > 0 {
		s.Empty += fmt.Sprintf(" The value has %s and type version %d.", display.Number(stored.Bytes, "byte", "bytes"), stored.Type)
	}
	switch events := stored.Events; {
	case stored.Withheld:
		s.Note = "The state and events are not shown. To show them, start the members with -dashboard-inspect (ReporterConfig.Inspect)."
	case len(events) > 0 && stored.Bytes == 0:
		s.Note = "It has no snapshot, so its state is the result of its events."
	case len(events) > 0 && events[0].Version > stored.Taken:
		s.Note = fmt.Sprintf("This is the snapshot at version %d, without the later events.", stored.Taken)
	}
	return s
}

func (in *inspection) eventSection() document.Section {
	s := document.Section{Title: "Recent events", Header: []string{"Version", "Recorded", "Event"}}
	for _, e := range in.Stored.Events {
		cells := document.Texts(strconv.FormatUint(e.Version, 10), display.Relative(e.At, in.At))
		s.Rows = append(s.Rows, document.Row{Cells: append(cells, document.Cell{Text: e.Event, Wide: true})})
	}
	return s
}

// reminderSections returns a section for the schedules and one for the reminders, or a single one if there are neither.
func (in *inspection) reminderSections() []document.Section {
	schedules := document.Section{Title: "Schedules", Header: []string{"Call", "Due", "Repeats", "Status"}}
	reminders := document.Section{Title: "Reminders", Header: []string{"Name", "Due", "Repeats", "Status"}}
	for i := range in.Reminders {
		r, s := &in.Reminders[i], &reminders
		if r.Method != "" {
			s = &schedules
		}
		if r.Withheld {
			s.Note = "The requests are not shown. To show them, start the members with -dashboard-inspect (ReporterConfig.Inspect)."
		}
		s.Rows = append(s.Rows, document.Row{Cells: []document.Cell{{Text: r.title(), Wide: true}, in.dueCell(r), {Text: r.repeats()},
			{Text: cmp.Or(r.status(), "-"), Wide: true}}})
	}
	all := slices.DeleteFunc([]document.Section{schedules, reminders}, func(s document.Section) bool { return len(s.Rows) == 0 })
	if len(all) == 0 {
		return []document.Section{in.unlessUnread("reminders", document.Section{Title: "Schedules and reminders", Empty: "None."})}
	}
	if last := &all[len(all)-1]; in.MoreReminders {
		last.Note = strings.TrimSpace(fmt.Sprintf("It has more schedules or reminders than these %d. %s", len(in.Reminders), last.Note))
	}
	return all
}

func (in *inspection) dueCell(r *reminderRow) document.Cell {
	if r.Due.IsZero() {
		return document.Cell{Text: "-"}
	}
	due := document.Cell{Text: display.Relative(r.Due, in.At), Alert: in.At.Sub(r.Due) >= survey.LateThreshold && !r.waits()}
	if r.Retry.After(in.At) && !r.waits() {
		due.Text += "; next attempt " + display.Relative(r.Retry, in.At)
	}
	return due
}

func (in *inspection) activationSection() document.Section {
	s := document.Section{Title: "Activations", Header: []string{"Member", "Started", "Messages", "Status", "Reason"},
		Empty: "No member remembers any."}
	for i := range in.Activations {
		a := &in.Activations[i]
		state := cmp.Or(a.End, "active")
		if !a.Ended.IsZero() {
			state += " (" + display.Relative(a.Ended, in.At) + ")"
		}
		cells := document.Texts(a.Name, display.Relative(a.Began, in.At), strconv.FormatUint(a.Handled, 10))
		s.Rows = append(s.Rows, document.Row{Cells: append(cells,
			document.Cell{Text: state, Wide: true}, document.Cell{Text: a.Why, Wide: true})})
	}
	if in.Placement != "" {
		s.Note = "Placement: " + in.Placement + "."
	}
	return s
}
