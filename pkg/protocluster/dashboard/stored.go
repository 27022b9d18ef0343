package dashboard

import (
	"context"
	"slices"
	"strconv"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// This file implements the admin commands that work on the state store: reminders, parked,
// retry and drop. They use this node's own databases and contact no other member.

func (r *Reporter) databases() ([]inspect.Database, error) {
	all := inspect.Of(r.node.Load()).Databases()
	if len(all) == 0 {
		return nil, status.Error(codes.FailedPrecondition,
			"this node does not deliver reminders or outbox messages; connect to a member that does")
	}
	return all, nil
}

// listStored merges the first limit rows of every database.
func listStored[T any](ctx context.Context, r *Reporter, limit int,
	list func(inspect.Database, context.Context, int) ([]T, error), order func(a, b T) int,
) ([]T, error) {
	if err := r.authorizeNames(ctx); err != nil {
		return nil, err
	}
	databases, err := r.databases()
	if err != nil {
		return nil, err
	}
	var all []T
	for _, db := range databases {
		rows, err := list(db, ctx, limit)
		if err != nil {
			return nil, storeError(err)
		}
		all = append(all, rows...)
	}
	slices.SortStableFunc(all, order)
	return all[:min(limit, len(all))], nil
}

// storeError avoids the code Unavailable, which would suggest that the member is down.
func storeError(err error) error { return status.Errorf(codes.Internal, "state store error: %v", err) }

// reminderList is the result of the reminders command.
type reminderList struct {
	Reminders []reminderRow `json:"reminders"`
}

type reminderRow struct {
	Identity string    `json:"identity"`
	Name     string    `json:"name"`
	Due      time.Time `json:"due"`
	Every    float64   `json:"everySeconds,omitempty"`
}

func (r *Reporter) reminders(ctx context.Context, limit int) (result, error) {
	all, err := listStored(ctx, r, limit, inspect.Database.Reminders, func(a, b inspect.Reminder) int { return a.Due.Compare(b.Due) })
	list := &reminderList{Reminders: []reminderRow{}}
	for _, m := range all {
		list.Reminders = append(list.Reminders, reminderRow{field(m.Actor), field(m.Name), m.Due, m.Every.Seconds()})
	}
	return list, err
}

func (l *reminderList) String() string {
	return table("No reminders are set.", "IDENTITY\tNAME\tDUE\tREPEATS", l.Reminders, func(r reminderRow) []string {
		due, every := "in "+span(time.Until(r.Due).Seconds()), "-"
		if late := time.Since(r.Due); late > 0 {
			due = span(late.Seconds()) + " ago"
		}
		if r.Every > 0 {
			every = "every " + span(r.Every)
		}
		return []string{r.Identity, r.Name, due, every}
	})
}

// parkedList is the result of the parked command.
type parkedList struct {
	Messages []parkedRow `json:"messages"`
}

type parkedRow struct {
	ID       string    `json:"id"`
	From     string    `json:"from"`
	To       string    `json:"to"`
	Type     string    `json:"type"`
	Due      time.Time `json:"due"` // when it was posted, plus its delay
	Attempts int       `json:"attempts"`
	Error    string    `json:"error"`
}

func (r *Reporter) parked(ctx context.Context, limit int) (result, error) {
	all, err := listStored(ctx, r, limit, inspect.Database.Parked, func(a, b inspect.Message) int { return a.Posted.Compare(b.Posted) })
	list := &parkedList{Messages: []parkedRow{}}
	for _, m := range all {
		list.Messages = append(list.Messages, parkedRow{
			ID: m.ID, From: field(m.From), To: field(m.To), Type: field(m.Type),
			Due: m.Posted, Attempts: m.Attempts, Error: field(m.Error),
		})
	}
	return list, err
}

func (l *parkedList) String() string {
	return table("No messages are parked.", "ID\tFROM\tTO\tTYPE\tAGE\tATTEMPTS\tLAST ERROR", l.Messages, func(r parkedRow) []string {
		return []string{r.ID, r.From, r.To, r.Type, span(time.Since(r.Due).Seconds()), strconv.Itoa(r.Attempts), r.Error}
	})
}

// unparkResult is the result of the retry and drop commands.
type unparkResult struct {
	ID      string `json:"id"`
	Dropped bool   `json:"dropped"` // false if the message will be retried
}

// unpark retries or drops a parked message.
func (r *Reporter) unpark(ctx context.Context, id string, drop bool) (result, error) {
	if err := r.authorizeChange(ctx); err != nil {
		return nil, err
	}
	databases, err := r.databases()
	if err != nil {
		return nil, err
	}
	apply, logged := inspect.Database.Retry, "admin: retrying a parked outbox message"
	if drop {
		apply, logged = inspect.Database.Drop, "admin: dropped a parked outbox message"
	}
	for _, db := range databases {
		switch found, err := apply(db, ctx, id); {
		case err != nil:
			return nil, storeError(err)
		case found:
			r.node.Load().System().Logger().InfoContext(ctx, logged, "id", id)
			return &unparkResult{ID: id, Dropped: drop}, nil
		}
	}
	return nil, status.Errorf(codes.NotFound, "no parked message has ID %.100q; list them with the parked command", id)
}

func (u *unparkResult) String() string {
	if u.Dropped {
		return "Dropped message " + u.ID + ".\n"
	}
	return "Message " + u.ID + " will be retried.\n"
}
