package dashboard

import (
	"context"
	"slices"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// This file implements the admin commands reminders, retry and drop. They use this node's own
// databases and contact no other member.

func (r *Reporter) databases() ([]inspect.Database, error) {
	all := inspect.Of(r.node.Load()).Databases()
	if len(all) == 0 {
		return nil, status.Error(codes.FailedPrecondition,
			"this node does not deliver reminders or outbox messages; connect to a member that does")
	}
	return all, nil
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
	Retry    time.Time `json:"retry,omitzero"` // time of the next attempt, if it is known that one has failed
}

func newReminderRow(m inspect.Reminder) reminderRow {
	r := reminderRow{Identity: field(m.Actor), Name: field(m.Name), Due: m.Due, Every: m.Every.Seconds()}
	if m.Wake.After(m.Due) {
		r.Retry = m.Wake
	}
	return r
}

func (r *reminderRow) repeats() string {
	if r.Every == 0 {
		return "-"
	}
	return "every " + span(r.Every)
}

// reminders merges the first limit reminders of every database.
func (r *Reporter) reminders(ctx context.Context, limit int) (result, error) {
	if err := r.authorizeNames(ctx); err != nil {
		return nil, err
	}
	databases, err := r.databases()
	if err != nil {
		return nil, err
	}
	all := []reminderRow{}
	for _, db := range databases {
		found, err := db.Reminders(ctx, limit)
		if err != nil {
			return nil, storeError(err)
		}
		for _, m := range found {
			all = append(all, newReminderRow(m))
		}
	}
	slices.SortStableFunc(all, func(a, b reminderRow) int { return a.Due.Compare(b.Due) })
	return &reminderList{all[:min(limit, len(all))]}, nil
}

func (l *reminderList) String() string {
	return table("No reminders are set.", "IDENTITY\tNAME\tDUE\tREPEATS", l.Reminders, func(r reminderRow) []string {
		return []string{r.Identity, r.Name, relative(r.Due, time.Now()), r.repeats()}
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

func (u *unparkResult) document() *document {
	return &document{Title: "Done", Findings: []finding{{Text: strings.TrimSpace(u.String())}}}
}
