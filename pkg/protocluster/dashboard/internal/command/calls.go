package command

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/document"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// maxScanPages limits the search for one page of results, since no index serves every filter.
const maxScanPages = 50

// messageList is the result of the calls and parked commands.
type messageList struct {
	Messages []messageRow `json:"messages"`
	Filter   filterText   `json:"filter"`
	Next     string       `json:"next,omitempty"` // where the next page begins, if there may be one
	Note     string       `json:"note,omitempty"`

	statuses map[string]messageStatus       // by ID, as far as the database shows
	retried  map[[2]inspect.Identity]string // ID of an undelayed message that an operator has retried, by sender and receiver
	unasked  bool                           // the members were not asked about some of the receivers
}

type messageRow struct {
	ID       string        `json:"id"`
	From     string        `json:"from"`
	To       string        `json:"to"`
	Type     string        `json:"type"`
	Method   string        `json:"method,omitempty"`
	Due      time.Time     `json:"due"`      // when it was posted, plus its delay
	Attempts int           `json:"attempts"` // that have failed
	Error    string        `json:"error"`
	Status   messageStatus `json:"status"`
	Reason   string        `json:"reason"` // why it waits

	Retryable    bool      `json:"retryable"`             // the retry command would start it sooner
	Scheduled    bool      `json:"scheduled,omitempty"`   // a schedule has posted it
	RetriedUntil time.Time `json:"retriedUntil,omitzero"` // when its retry policy ends
	RunningFor   float64   `json:"runningSeconds,omitempty"`

	entry  inspect.Entry
	at     cursor
	awaits bool   // its handler is waiting for a continuation
	slow   bool   // it has been running for long
	cause  string // equal for the messages that are stuck for the same reason
}

// A messageStatus is a callstatus.Status, refined by what the members and the pauses show. Scripts read these names.
type messageStatus string

const (
	parked  messageStatus = "parked"
	failing messageStatus = "failing" // it will be retried
	blocked messageStatus = "blocked" // its receiver cannot take it
	overdue messageStatus = "overdue" // for no known reason
	held    messageStatus = "held"    // it must follow an earlier message
	paused  messageStatus = "paused"
	queued  messageStatus = "queued" // for a limit, or after a pause
	running messageStatus = "running"
	retried messageStatus = "retried" // by an operator, at an unknown time
	delayed messageStatus = "delayed"
	waiting messageStatus = "waiting"
)

// asObstacle describes a message with status s that holds back others.
func (s messageStatus) asObstacle() string {
	if s == waiting || s == overdue {
		return "unfinished"
	}
	return string(s)
}

// messages lists the outbox messages that match a filter.
func (c *Commands) messages(ctx context.Context, request *dashboardpb.AskRequest, onlyParked bool) (result, error) {
	onlyParked = onlyParked || request.GetFilter().GetParked()
	authorize := c.reporter.AuthorizeChange
	if onlyParked {
		authorize = c.reporter.AuthorizeNames
	}
	if err := authorize(ctx); err != nil {
		return nil, err
	}
	f, err := c.parseFilter(ctx, request.GetFilter())
	if err != nil {
		return nil, err
	}
	f.parked = onlyParked
	if _, ok := f.query(); !ok {
		return nil, status.Error(codes.InvalidArgument, "to list posted calls, name their receiver or their sender, or the kind of either")
	}
	after, err := parseCursor(request.GetAfter())
	if err != nil {
		return nil, err
	}
	databases, err := c.databases()
	if err != nil {
		return nil, err
	}
	list, err := listMessages(ctx, databases, f, after, reporter.RowLimit(request.GetLimit()))
	if err != nil {
		return nil, storeError(err)
	}
	if len(list.Messages) == 0 {
		list.Note = strings.TrimSpace(c.unknownIn(f) + " " + list.Note)
	}
	if onlyParked {
		slices.SortStableFunc(list.Messages, func(a, b messageRow) int { return a.Due.Compare(b.Due) })
		return list, nil
	}
	now, end := survey.Take(ctx, c.reporter)
	defer end()
	c.explainWaits(ctx, now, list)
	return list, nil
}

// listMessages returns a page of messages. The list is valid even if there is an error.
func listMessages(ctx context.Context, databases []inspect.Database, f *filter, after cursor, limit int) (*messageList, error) {
	list, s := &messageList{Messages: []messageRow{}, Filter: f.text()}, scan{databases: databases, filter: f, at: after}
	size, deadline := limit+1, time.Now().Add(readTimeout/2)
	for pages := 0; !s.done(); pages, size = pages+1, scanPage {
		if pages == maxScanPages || f.amongParked && pages == len(databases) || time.Now().After(deadline) {
			list.Next, list.Note = s.at.String(), "The search has not reached the end of the outbox."
			break
		}
		found, database, err := s.next(ctx, size)
		if err != nil {
			return list, err
		}
		list.Note = s.gap
		for i := range found {
			if len(list.Messages) == limit {
				list.Next = notBefore(list.Messages[limit-1].at, database).String()
				return list, nil
			}
			list.add(&found[i], cursor{database, f.cursorOf(&found[i])})
		}
	}
	return list, nil
}

// notBefore returns c, or the start of the given database if c is in an earlier one.
func notBefore(c cursor, database int) cursor {
	if c.database < database {
		return cursor{database: database}
	}
	return c
}

func (l *messageList) add(e *inspect.Entry, at cursor) {
	if l.statuses[e.ID] != "" {
		return // the node has opened its database twice
	}
	if l.statuses == nil {
		l.statuses, l.retried = make(map[string]messageStatus), make(map[[2]inspect.Identity]string)
	}
	m := messageRow{ID: e.ID, From: display.Field(e.From.String()), To: display.Field(e.To.String()),
		Type: display.Field(e.Type), Method: display.Field(e.Method),
		Due: e.Due, Attempts: e.Call.Failures, Error: display.Field(e.Call.Failure.Cause), Scheduled: e.Call.Scheduled(),
		RetriedUntil: e.Call.Failure.Until, entry: *e, at: at}
	m.Status, m.Reason = m.storedReason(time.Now())
	m.Retryable = whyNotRetry(e) == "" && !m.isDue(time.Now())
	l.statuses[e.ID] = m.Status
	if m.Status == held && l.statuses[e.Behind] != "" {
		m.Reason = "it must follow call " + e.Behind + ", which is " + l.statuses[e.Behind].asObstacle()
	}
	switch pair := [2]inspect.Identity{e.From, e.To}; {
	case m.Status == parked, m.Status == failing:
		m.cause = causeOf(e.Call.Failure.Cause, e.To.String())
	case m.Status == queued:
		m.cause = e.To.Kind + " " + e.Method
	case e.Delayed:
	case m.Status == overdue && l.retried[pair] != "":
		m.Status, m.Reason = held, "it must follow call "+l.retried[pair]+", which an operator has retried"
	case m.Status == retried:
		l.retried[pair] = e.ID
	}
	l.Messages = append(l.Messages, m)
}

// firstPage returns the first limit messages of l.
func (l *messageList) firstPage(limit int) *messageList {
	page := *l
	if len(l.Messages) > limit {
		page.Messages, page.Next = l.Messages[:limit], l.Messages[limit-1].at.String()
	}
	return &page
}

func (l *messageList) withoutCallsTo(receiver string) *messageList {
	rest := *l
	rest.Messages = slices.DeleteFunc(slices.Clone(l.Messages), func(m messageRow) bool { return m.To == receiver })
	return &rest
}

func (m *messageRow) name() string { return cmp.Or(m.Method, m.typeName()) }

// typeName returns the type without the prefix that marks Go types on the wire.
func (m *messageRow) typeName() string {
	return strings.NewReplacer("*go:", "*", "go:", "").Replace(m.Type)
}

func (l *messageList) section(title string, now time.Time) document.Section {
	s := document.Section{Title: title, Header: []string{"ID", "From", "To", "Call", "Due", "Status", "Reason"},
		Empty: "None.", Note: l.Note}
	if l.Next != "" {
		s.More, s.Empty = l.Filter.page(l.Next), "None so far."
	}
	for i := range l.Messages {
		m := &l.Messages[i]
		stuck := m.Status == parked || m.Status == failing || m.Status == blocked || m.Status == overdue || m.slow
		r := document.Row{Cells: []document.Cell{{Text: m.ID}, document.IdentityCell(m.From), document.IdentityCell(m.To),
			{Text: m.name()}, {Text: display.Relative(m.Due, now)}, {Text: string(m.Status), Alert: stuck}, {Text: m.Reason, Wide: true}}}
		if m.Scheduled {
			r.Cells[3].Text += " (scheduled)"
		}
		r.Call = m.ID
		switch {
		case !m.Retryable:
		case m.Status == delayed:
			r.Retry = "Run now"
		default:
			r.Retry = "Retry"
		}
		s.Rows = append(s.Rows, r)
	}
	return s
}

func (l *messageList) document() *document.Document {
	s := l.section("", time.Now())
	if !l.Filter.Parked {
		return &document.Document{Title: "Posted calls", Sections: []document.Section{s}}
	}
	s.Header = []string{"ID", "From", "To", "Call", "Age", "Attempts", "Last error"}
	for i := range l.Messages {
		m := &l.Messages[i]
		s.Rows[i].Cells = slices.Concat(s.Rows[i].Cells[:4],
			document.Texts(display.Span(time.Since(m.Due).Seconds()), strconv.Itoa(m.Attempts)),
			[]document.Cell{{Text: m.Error, Wide: true}})
	}
	switch {
	case l.Next != "":
	case l.Filter == filterText{Parked: true}:
		s.Empty = "No calls are parked."
	default:
		s.Empty = "No parked call matches."
	}
	return &document.Document{Title: "Parked calls", Sections: []document.Section{s}}
}

func (l *messageList) String() string { return l.document().String() }
