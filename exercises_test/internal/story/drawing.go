package story

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/trace"
)

// vocabulary lists the wordings of notes that the trace viewer draws as more than text. The
// first match applies.
var vocabulary = []struct { //nolint:gochecknoglobals // a compiled table
	wording *regexp.Regexp
	kind    trace.Kind
}{
	{regexp.MustCompile(`^(is )?killed$|then is killed$|^crashes$`), trace.Kill},
	{regexp.MustCompile(`^(is )?(paused|cut off)|^partition:|are disconnected`), trace.Fault},
	{regexp.MustCompile(`^(resumes|restarts|reconnected|rejoins|healed|comes up)\b`), trace.Recover},
	{regexp.MustCompile(`^starts($| \w+/\w)`), trace.Start},
	{regexp.MustCompile(`^stops \w+/|^(\S+ )?has (ended|stopped)|^(start fails|exits|learns it was removed|loses its lease)`), trace.Stop},
	{regexp.MustCompile(`^sees `), trace.View},
}

var (
	identityWording = regexp.MustCompile(`\b[a-z]+/\w+`)
	requestWording  = regexp.MustCompile(`^asks? (n\d) for `)
	lossWording     = regexp.MustCompile(`\bis lost$`)
)

// Draw adds an event at the current time to the page that shows the trace. Unlike a note, the
// event is not part of the report's table or the digest, so use Draw for messages and leases.
func (s *Story) Draw(e trace.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	e.At = s.elapsed()
	s.drawn = append(s.drawn, drawn{e, false})
}

// NoteAs is like [Story.Note], but the page draws e instead of the note. If e has no text, it gets
// that of the note.
func (s *Story) NoteAs(e trace.Event, who, format string, args ...any) {
	what := fmt.Sprintf(format, args...)
	e.Text = cmp.Or(e.Text, what)
	s.note(who, what, drawn{Event: e})
}

// DidAs is like [Story.Did], but the page draws e instead of the note, as an error if err is not nil.
func (s *Story) DidAs(e trace.Event, call string, err error) error {
	e.Failed = err != nil
	s.NoteAs(e, "", "%s", outcome(call, err))
	return err
}

// DrawAt is like [Story.Draw], for an event that happened at an earlier time.
func (s *Story) DrawAt(at time.Time, e trace.Event) {
	e.At = s.at(event{at: at.Sub(s.begin)})
	s.mu.Lock()
	defer s.mu.Unlock()
	i := len(s.drawn)
	for i > 0 && s.drawn[i-1].At > e.At {
		i--
	}
	s.drawn = slices.Insert(s.drawn, i, drawn{Event: e})
}

// Repeated highlights the first event of each of the calls, as the runs of a step that should have run once.
// The page opens on the second run.
func (s *Story) Repeated(calls ...int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for n, call := range calls {
		if i := slices.IndexFunc(s.drawn, func(d drawn) bool { return d.Call == call }); i >= 0 {
			s.drawn[i].Step, s.drawn[i].Again, s.drawn[i].Cause = calls[0], n > 0, n == 1
		}
	}
}

// External makes the page draw a lane as an external system.
func (s *Story) External(lane string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.external = append(s.external, lane)
}

// Lanes sets the order in which the page draws the lanes.
func (s *Story) Lanes(order ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lanes = order
}

// Verdict replaces the page's "Holds" or "Violated". Use it if the claim is that something breaks.
func (s *Story) Verdict(text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.verdict = text
}

// Message returns the event for a message between two lanes.
func Message(from, to, text string) trace.Event {
	return trace.Event{Kind: trace.Message, Lane: from, To: to, Text: text}
}

// Reply returns the event for a reply between two lanes. It shows err, or result if err is nil.
func Reply(from, to string, result any, err error) trace.Event {
	if err != nil {
		return trace.Event{Kind: trace.Message, Lane: from, To: to, Text: fmt.Sprint("error: ", err), Failed: true}
	}
	return Message(from, to, fmt.Sprint(result))
}

// drawn is an event on the page. A note is interpreted only if the page is written.
type drawn struct {
	trace.Event

	note bool
}

// elapsed returns the time since the story began, or 0 if the test does not run in a bubble.
func (s *Story) elapsed() time.Duration { return s.at(event{at: time.Since(s.begin)}) }

// interpret derives the kind and the identity of a note from its wording.
func interpret(e trace.Event) trace.Event {
	e.Identity = identityWording.FindString(e.Text + " " + e.Lane)
	for _, v := range vocabulary {
		if v.wording.MatchString(e.Text) {
			e.Kind = v.kind
			return e
		}
	}
	if m := requestWording.FindStringSubmatch(e.Text); m != nil {
		e.To = m[1]
	}
	if e.Lost = lossWording.MatchString(e.Text); e.Lost || e.To != "" {
		e.Kind = trace.Message
	}
	return e
}

// savePage writes the page that shows the trace, and returns its path for the report. It returns
// "" if there is no page. The failure is nil if the test passed.
func (s *Story) savePage(f *Failure) string {
	t, ok := s.t.(*testing.T)
	s.mu.Lock()
	all, external := slices.Clone(s.drawn), slices.Clone(s.external)
	lanes, verdict := s.lanes, s.verdict
	noSteps := s.restarted > 0 && s.restarted == len(s.events) // the page would show only an instance that didn't fail
	s.mu.Unlock()
	if !ok || len(all) == 0 || f != nil && noSteps {
		return ""
	}
	page := trace.Trace{Title: s.place.exercise + " " + t.Name(), Claim: s.claim, Seed: s.seed, Replay: s.replay(), Untimed: s.untimed}
	page.External, page.Lanes, page.Verdict = external, lanes, verdict
	for _, e := range all {
		if e.note {
			e.Event = interpret(e.Event)
		}
		page.Events = append(page.Events, e.Event)
	}
	if f != nil {
		page.Failure = &trace.Failure{At: s.elapsed(), Happened: f.Happened, Lesson: f.Lesson}
		if f.Got != nil || f.Want != nil {
			page.Failure.Got, page.Failure.Want = fmt.Sprint(f.Got), fmt.Sprint(f.Want)
		}
	}
	root, _ := filepath.Abs(filepath.Join("..", "..", "..")) // here has already found the working directory
	file, err := page.Save(filepath.Join(root, ".workshop", "traces"), page.Title)
	if err != nil {
		t.Logf("failed to save the trace: %v", err)
	}
	if err != nil || file == "" {
		return ""
	}
	t.Attr(trace.Attr, file)
	return strings.TrimPrefix(file, root+string(filepath.Separator))
}
