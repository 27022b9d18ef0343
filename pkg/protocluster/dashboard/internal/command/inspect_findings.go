package command

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/document"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/recorder"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

const (
	// slowCall is the time from which the inspector calls a call, or a part of one, slow.
	slowCall = recorder.Slow
	// recentFault is how long a fault that has not recurred remains a problem, unless a call succeeds first.
	recentFault = time.Minute
	// maxCauses limits the findings about the messages of one direction and status.
	maxCauses = 5
)

// A diagnosis collects the findings of an inspection.
type diagnosis struct {
	*inspection

	gaps []document.Finding // what was not checked
	past []document.Finding // faults that are over
}

// diagnose sets the findings. The first says where the identity is. The current problems follow, with causes
// before their symptoms, then what was not checked, and then the faults that are over. The argument
// unhosted explains that no member hosts the kind, if that is so.
func (in *inspection) diagnose(where *survey.SearchResult, seen *survey.IdentityReport, unhosted string) {
	d, now := &diagnosis{inspection: in}, seen.Activity()
	d.checkActivations(where, seen, unhosted)
	d.checkVersions(seen)
	d.checkDatabase(now)
	d.checkHandlers(now)
	d.checkPanics()
	d.checkErrors()
	d.checkPauses()
	d.checkMessages(&in.incoming, "to it")
	d.checkMessages(&in.outgoing, "from it")
	d.checkReminders()
	switch {
	case slices.ContainsFunc(in.Findings, func(f document.Finding) bool { return f.Problem }):
	case in.isUnknown() && seen.Starting == "":
		d.note("Nothing is stored for it, and no member remembers it. Check the spelling.")
	case len(d.gaps) > 0:
		d.note("The check was incomplete, so it may have missed a problem:")
	case len(d.past) > 0:
		d.note("No current problem was found.")
	default:
		d.note("No problem was found.")
	}
	in.Findings = slices.Concat(in.Findings, d.gaps, d.past)
}

func (d *diagnosis) note(text string) { d.Findings = append(d.Findings, document.Finding{Text: text}) }

func (d *diagnosis) problem(format string, args ...any) { d.fault(true, format, args...) }

// fault adds a problem, or a note about the past unless the fault is current.
func (d *diagnosis) fault(current bool, format string, args ...any) {
	if f := (document.Finding{Problem: current, Text: fmt.Sprintf(format, args...)}); current {
		d.Findings = append(d.Findings, f)
	} else {
		d.past = append(d.past, f)
	}
}

func (d *diagnosis) gap(format string, args ...any) {
	d.gaps = append(d.gaps, document.Finding{Text: fmt.Sprintf(format, args...)})
}

func (d *diagnosis) checkActivations(where *survey.SearchResult, seen *survey.IdentityReport, unhosted string) {
	switch f := d.Failure; {
	case !d.hosted:
		d.problem("%s", unhosted)
	case where.Where != "":
		d.Findings = append(d.Findings, document.Finding{Problem: f != nil, Text: where.Answer + "."})
		if d.unreadable != "" {
			d.problem("It is active, but the member that you asked can't decode all of its stored data: %s", display.Field(d.unreadable))
		}
	case (f == nil || f.Times == 0) && d.unreadable != "":
		d.problem("%s is not active, and can't start, or can't use an entry of a state.Map: %s", d.Identity, display.Field(d.unreadable))
	case f != nil && d.readable && seen.Starting == "" && d.At.Sub(f.Last) >= survey.StaleFailure && f.IsLoad():
		d.note(d.Identity + " is not active; the next message will activate it.")
		d.fault(false, "Its state could not be loaded, but can be read now: %s", f.Describe(d.At))
	default:
		d.Findings = append(d.Findings, document.Finding{Problem: d.Failure != nil, Text: where.Answer + "."})
	}
	if seen.Kind != nil && d.Failure == nil && len(d.Activations) == 0 {
		d.fault(false, "If it has failed to start, its record was discarded; %s", seen.Kind.Describe(d.At))
	}
	var hosts []string
	for i := range d.Activations {
		if a := &d.Activations[i]; a.Lives && a.Seen {
			hosts = append(hosts, a.Name)
		}
	}
	if len(hosts) > 1 {
		d.problem("It is active on %s at the same time. Unless it is moving right now, the members disagree about its host.",
			strings.Join(hosts, " and "))
	}
	for _, name := range seen.Unasked {
		d.problem("Member %s is not responding, so its activations are missing here.", name)
	}
	if seen.Starting != "" && (d.Failure == nil || d.Failure.Uncertain) {
		d.gap("Its calls were not checked, because it has not finished starting. " +
			"If that lasts, it is waiting for its previous host, its state or its own code.")
	}
}

func (d *diagnosis) checkVersions(seen *survey.IdentityReport) {
	for i := range d.Activations {
		switch a := &d.Activations[i]; {
		case d.isBehindRow(*a):
			d.problem("Its activation on %s is older than its row: it has version %d, and the database has %d. "+
				"Reload it with the admin command deactivate.", a.Name, a.Detail.GetVersion(), d.Stored.Version)
		case a.Lives && a.Seen && a.Detail.Version == nil && d.Stored.Version > 0 && seen.Starting == "" && !d.Stateless:
			d.gap("Its activation was not compared with its row, because %s runs an older version.", a.Name)
		}
	}
}

func (d *diagnosis) checkDatabase(now survey.Activity) {
	if d.storeErr != nil {
		d.problem("The database is failing or too slow to read: %s", display.Field(d.storeErr.Error()))
	}
	switch saving := now.Saving.Seconds(); {
	case saving == 0:
	case saving <= rowsTime(now.Rows)+d.stateTime() && rowsTime(now.Rows) > 0:
		d.problem("A save with %s has been in progress for %s, and blocks all other messages.",
			describeRows(now.Rows), display.Elapsed(saving))
	case saving <= d.stateTime():
		d.problem("A save of its large state has been in progress for %s, and blocks all other messages.", display.Elapsed(saving))
	default:
		d.problem("The database is slow: a save has been in progress for %s, and blocks all other messages.", display.Elapsed(saving))
	}
	d.checkFailedSave()
	if d.checkSlowState() {
		return
	}
	if d.storeErr == nil && d.read >= survey.SlowThreshold {
		d.problem("The database is slow: reading this identity took %s.", display.Elapsed(d.read.Seconds()))
	}
}

func (d *diagnosis) checkFailedSave() {
	saved := false
	for i := range d.Activations {
		a := &d.Activations[i]
		if saved = saved || a.Detail.GetSaved(); a.Detail.GetUnsaved() == "" {
			continue
		}
		age, since := time.Duration(a.Detail.GetUnsavedAge()), ", and none has succeeded since"
		if !a.Ended.IsZero() {
			age = max(age, d.At.Sub(a.Ended))
		}
		if saved {
			since = ", and a later one succeeded"
		}
		if age < survey.PastFailures {
			d.fault(!saved && age < recentFault, "A save failed on %s %s ago%s: %s",
				a.Name, display.Span(age.Seconds()), since, display.Field(a.Detail.GetUnsaved()))
		}
		return
	}
}

func (d *diagnosis) checkHandlers(now survey.Activity) {
	switch running := display.Elapsed(now.Running.Seconds()); {
	case now.Own > 0:
		d.problem("The handler of %s has been running for %s, and blocks all other messages.", now.Method, running)
	case now.Running > 0 && now.Saving == 0:
		d.problem("A call of %s has been running for %s, mostly in saves, and blocks all other messages.", now.Method, running)
	}
	if len(now.Waits) > 0 {
		d.problem("A call of %s has been waiting for its continuation for %s; %s pending. "+
			"Look at what it passes to Await, Reenter or ReenterAfter.", display.Shorten(now.Waits[0].GetMethod()),
			display.Elapsed(time.Duration(now.Waits[0].GetAge()).Seconds()),
			display.Number(now.Waiting, "continuation is", "continuations are"))
	}
	if len(now.Consumed) > 0 {
		d.problem("It has handled posted calls, but has not called state.Save. Its kind is Manual and it had unsaved changes, " +
			"so the calls remain in the outbox until it does.")
	}
	d.checkSlowHandlers()
	d.checkMailbox(now)
}

func (d *diagnosis) checkMailbox(now survey.Activity) {
	m, current := d.slowest(inMailbox)
	holds := display.Number(d.Queued, "message", "messages")
	due := func(m messageRow) bool { return !slices.Contains([]messageStatus{parked, delayed, paused}, m.Status) }
	if d.Queued > 0 && slices.ContainsFunc(d.incoming.first.Messages, due) {
		holds += ", including the library's repeated prompts to read its posted calls"
	}
	switch {
	case current:
		d.problem("Calls of %s wait %s in its mailbox, which now holds %s.", m.Method, display.Elapsed(m.Queue.Recent), holds)
		return
	case d.Queued == 0:
	case now.Running > 0 || now.Saving > 0:
		d.problem("Its mailbox holds %s.", holds)
	case len(d.Activations) == 0 || len(d.Activations[0].Last) == 0 || d.At.Sub(d.Activations[0].Last[0].At) >= survey.SlowThreshold:
		d.gap("It is unknown why no call has begun lately, although its mailbox holds %s. "+
			"If that lasts, it may be waiting to read the database.", holds)
	}
	if m != nil {
		d.fault(false, "The mailbox was slow for %s %s.", m.Method, m.Queue.lastSlow())
	}
}

// checkErrors reports the methods that mostly respond with errors. Occasional errors are normal.
func (d *diagnosis) checkErrors() {
	const several = 3
	for i := range d.Calls {
		m := &d.Calls[i]
		age := time.Duration(m.detail.GetErrorAge())
		if age >= survey.PastFailures || m.detail.GetErrorShare() < 0.5 && m.Errors < max(m.Calls, several) {
			continue
		}
		text := "."
		if why := m.detail.GetError(); why != "" {
			text = ": " + display.Field(why)
		}
		d.fault(age < recentFault, "Most recent calls of %s return an error. The latest was %s ago%s",
			m.Method, display.Span(age.Seconds()), text)
	}
}

// checkPanics reports the latest panic that is current, or else the latest one.
func (d *diagnosis) checkPanics() {
	succeeded, past := make(map[string]bool), ""
	for i := range d.Activations {
		for _, m := range d.Activations[i].Last {
			name, age := cmp.Or(m.Method, m.Type), d.At.Sub(m.At)
			if m.Outcome != "panicked" {
				succeeded[name] = true
				continue
			}
			text := fmt.Sprintf("The handler of %s panicked %s; the log of %s has the stack.",
				name, display.Relative(m.At, d.At), d.Activations[i].Name)
			if age < recentFault && !succeeded[name] {
				d.problem("%s", text)
				return
			}
			if age < survey.PastFailures {
				past = cmp.Or(past, text)
			}
		}
	}
	if past != "" {
		d.fault(false, "%s", past)
	}
}

// checkPauses names the pauses of the identity's kind. One is a problem only if it holds up this identity.
func (d *diagnosis) checkPauses() {
	for _, p := range d.Pauses {
		covers := func(method string) bool { return p.Method == "" || p.Method == method }
		calls := slices.ContainsFunc(d.incoming.first.Messages, func(m messageRow) bool { return m.Status == paused && covers(m.Method) })
		due := slices.ContainsFunc(d.Reminders, func(r reminderRow) bool { return covers(r.Method) && r.Due.Before(d.At) })
		d.Findings = append(d.Findings, document.Finding{Problem: calls || due, Text: p.describe(d.At)})
	}
}

// checkMessages adds a finding for each way in which the messages of one direction are stuck.
func (d *diagnosis) checkMessages(c *checkedMessages, direction string) {
	allParked := c.parked != nil && c.parked.Next == ""
	for _, stuck := range []messageStatus{parked, failing, blocked, running, overdue, paused, queued} {
		list := c.first
		if stuck == parked && c.parked != nil && (allParked || len(c.parked.Messages) > 0) {
			list = c.parked
		}
		if c == &d.outgoing && d.incoming.first.Next == "" && d.Unread["incoming"] == "" {
			list = list.withoutCallsTo(d.Identity) // they have been reported as incoming
		}
		for _, g := range groupByCause(list, stuck) {
			d.reportMessages(g, direction, c == &d.incoming, list.Next != "" || stuck == blocked && list.unasked)
		}
	}
	switch checked := display.Number(len(c.first.Messages), "posted call", "posted calls"); {
	case allParked:
		d.gap("Only the first %s %s, and the parked ones, were checked.", checked, direction)
	case c.first.Next != "":
		d.gap("Only the first %s %s were checked.", checked, direction)
	case c.first.Note != "":
		d.gap("Only the parked calls %s were checked, because its store cannot be searched.", direction)
	}
	for _, g := range groupByCause(c.first, retried) {
		d.gap("%s been retried by an operator, at an unknown time, and not handled yet. If that lasts, the receiver may be overloaded.",
			display.Number(g.n, "posted call "+direction+" has", "posted calls "+direction+" have"))
	}
	if c.first.unasked {
		d.gap("Only %d receivers of the posted calls %s were checked.", maxReceivers, direction)
	}
}

// A messageGroup counts the messages that are stuck for the same reason.
type messageGroup struct {
	first *messageRow
	n     int
	mixed bool // it holds the messages of all further causes
}

func groupByCause(list *messageList, stuck messageStatus) (groups []messageGroup) {
	for i := range list.Messages {
		m := &list.Messages[i]
		if m.Status != stuck {
			continue
		}
		switch at := slices.IndexFunc(groups, func(g messageGroup) bool { return g.first.cause == m.cause }); {
		case at >= 0:
			groups[at].n++
		case len(groups) < maxCauses:
			groups = append(groups, messageGroup{first: m, n: 1})
		default:
			groups[maxCauses-1].n++
			groups[maxCauses-1].mixed = true
		}
	}
	return groups
}

func (d *diagnosis) reportMessages(g messageGroup, direction string, incoming, partial bool) {
	m, subject := g.first, display.Number(g.n, "posted call "+direction+" is", "posted calls "+direction+" are")
	if partial {
		subject = "At least " + subject
	}
	how, preposition, peer := string(m.Status), "to", m.To
	if g.mixed {
		how += " for other reasons, such as this"
	}
	if incoming {
		preposition, peer = "from", m.From
	}
	if m.Status == blocked && m.To == d.Identity { // an earlier finding has the cause
		d.problem("%s waiting.", subject)
		return
	}
	normal := m.Status == queued || m.Status == running && !m.slow
	f := document.Finding{Problem: !normal, Text: fmt.Sprintf("%s %s. %s %s %s: %s", subject, how, m.name(), preposition, peer, m.Reason)}
	if peer != d.Identity {
		f.See = peer
	}
	d.Findings = append(d.Findings, f)
}

func (d *diagnosis) checkReminders() {
	late := slices.DeleteFunc(slices.Clone(d.Reminders), func(r reminderRow) bool {
		return r.waits() || d.At.Sub(r.Due) < survey.LateThreshold && (r.Retry.IsZero() || r.Due.After(d.At))
	})
	if len(late) > 0 {
		others := ""
		if len(late) > 1 {
			others = " " + display.Number(len(late)-1, "other is", "others are") + " late too."
		}
		d.problem("Its %s %s was due %s, and has not been handled successfully.%s",
			late[0].noun(), late[0].title(), display.Relative(late[0].Due, d.At), others)
	}
	if len(d.Reminders) > checkedRows {
		d.gap("Only its first %s by name were checked.", display.Number(checkedRows, "reminder", "reminders"))
	}
	if _, unread := d.Unread["reminders"]; unread && d.storeErr == nil && !d.Stateless {
		d.gap("Its reminders were not checked, because its store cannot be searched.")
	}
}
