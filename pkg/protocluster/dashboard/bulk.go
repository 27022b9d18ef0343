package dashboard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// bulkResult is the result of retrying or dropping many messages.
type bulkResult struct {
	Messages int  `json:"messages"`
	Dropped  bool `json:"dropped"` // false if they are retried
	DryRun   bool `json:"dryRun"`
	Skipped  int  `json:"skipped"`  // messages whose handlers have saved changes
	Complete bool `json:"complete"` // false if time ran out

	Note string `json:"note,omitempty"`
}

// retryAll resumes the delivery of the parked messages that match a filter.
func (r *Reporter) retryAll(ctx context.Context, request *dashboardpb.AskRequest) (result, error) {
	if err := r.authorizeChange(ctx); err != nil {
		return nil, err
	}
	f, err := r.parseFilter(ctx, request.GetFilter())
	if err != nil {
		return nil, err
	}
	databases, err := r.databases()
	if err != nil {
		return nil, err
	}
	f.parked = true
	b, s := &bulkResult{DryRun: !request.GetDo()}, scan{databases: databases, filter: f}
	for inTime := timeLimit(ctx); err == nil && !s.done() && inTime(); {
		err = b.retryPage(ctx, &s)
	}
	b.Complete, b.Note = s.done(), s.gap
	if b.Messages+b.Skipped == 0 {
		b.Note = strings.TrimSpace(r.unhostedIn(f) + " " + b.Note)
	}
	return r.finishBulk(ctx, b, err, "admin: retrying parked outbox messages", "filter", f.text())
}

func (b *bulkResult) retryPage(ctx context.Context, s *scan) error {
	found, database, err := s.next(ctx, scanPage)
	if err != nil {
		return err
	}
	var ids []string
	for i := range found {
		if found[i].Unfinished {
			b.Skipped++
		} else {
			ids = append(ids, found[i].ID)
		}
	}
	n := len(ids)
	if db, ok := s.databases[database].(inspect.Browser); !ok {
		return inspect.ErrUnsupported
	} else if !b.DryRun {
		n, err = db.RetryAll(ctx, ids, inspect.OnlyParked)
	}
	b.Messages += n
	return err
}

// dropKind deletes the messages that are addressed to a kind that no member hosts.
func (r *Reporter) dropKind(ctx context.Context, request *dashboardpb.AskRequest) (result, error) {
	if err := r.authorizeChange(ctx); err != nil {
		return nil, err
	}
	kind, err := parseSelector(request.GetAbout())
	if err == nil && kind.Kind != request.GetAbout() {
		err = status.Errorf(codes.InvalidArgument, "%.100q is not the name of a kind; omit the identity", request.GetAbout())
	}
	if err != nil {
		return nil, err
	}
	databases, err := r.databases()
	if err != nil {
		return nil, err
	}
	b, s := &bulkResult{Dropped: true, DryRun: !request.GetDo()}, scan{databases: databases, filter: &filter{to: kind}}
	for inTime := timeLimit(ctx); err == nil && !s.done() && inTime(); {
		if err = r.checkGone(kind.Kind); err == nil { // a host may join meanwhile
			err = b.dropPage(ctx, &s)
		}
	}
	b.Complete, b.Note = s.done(), s.gap
	return r.finishBulk(ctx, b, err, "admin: dropped the outbox messages to a kind", "kind", kind.Kind)
}

// checkGone returns an error unless this node knows that no member hosts kind.
func (r *Reporter) checkGone(kind string) error {
	if err := r.node.Load().Ready(); err != nil {
		return status.Errorf(codes.FailedPrecondition, "this node may not know all members, because it is not ready: %v", err)
	}
	if r.isHosted(kind) {
		return status.Errorf(codes.FailedPrecondition,
			"a member hosts kind %s, so its messages can still be delivered; drop parked ones by their IDs", shorten(kind))
	}
	return nil
}

func (b *bulkResult) dropPage(ctx context.Context, s *scan) error {
	db, ok := s.databases[s.at.database].(inspect.Browser)
	if b.DryRun || !ok {
		found, _, err := s.next(ctx, scanPage)
		b.Messages += len(found)
		return err
	}
	n, err := db.DropTo(ctx, s.filter.to.Kind, scanPage)
	if errors.Is(err, inspect.ErrUnsupported) {
		s.gap, err = "One store was skipped: "+err.Error()+".", nil
	}
	if b.Messages += n; err == nil && n < scanPage {
		s.skipDatabase()
	}
	return err
}

// timeLimit returns a function that reports whether there is time for another page. The last fifth of
// the caller's time is left for that page and the reply.
func timeLimit(ctx context.Context) (inTime func() bool) {
	deadline, limited := ctx.Deadline()
	stop := deadline.Add(-time.Until(deadline) / 5)
	return func() bool { return !limited || time.Now().Before(stop) }
}

// finishBulk logs what was changed, even if err has interrupted the work.
func (r *Reporter) finishBulk(ctx context.Context, b *bulkResult, err error, text string, args ...any) (result, error) {
	changed := !b.DryRun && b.Messages > 0
	if changed {
		r.node.Load().System().Logger().InfoContext(ctx, text, append(args, "messages", b.Messages)...)
	}
	if _, isStatus := status.FromError(err); !isStatus {
		err = storeError(err)
	}
	switch {
	case err == nil:
		return b, nil
	case changed:
		return nil, status.Errorf(status.Code(err), "stopped after %s: %s",
			number(b.Messages, "message", "messages"), status.Convert(err).Message())
	}
	return nil, err
}

func (b *bulkResult) document() *document {
	format := "%s will be retried."
	switch {
	case b.Dropped && b.DryRun:
		format = "Dry run: %s would be dropped."
	case b.Dropped:
		format = "Dropped %s."
	case b.DryRun:
		format = "Dry run: %s would be retried."
	}
	d := &document{Title: "Done", Findings: []finding{{Text: fmt.Sprintf(format, number(b.Messages, "message", "messages"))}}}
	if b.Skipped > 0 {
		d.Findings = append(d.Findings, finding{Problem: true, Text: "Skipped " + number(b.Skipped, "message", "messages") +
			" whose handler has already saved changes, which a retry would repeat. Retry or drop each of those by its ID."})
	}
	if b.Note != "" {
		d.Findings = append(d.Findings, finding{Problem: true, Text: b.Note})
	}
	if !b.Complete {
		d.Title = "Not finished"
		d.Findings = append(d.Findings, finding{Problem: true,
			Text: "Time ran out before the end of the outbox. Repeat this, or use the admin command with a longer -timeout."})
	}
	return d
}

func (b *bulkResult) String() string { return b.document().String() }
