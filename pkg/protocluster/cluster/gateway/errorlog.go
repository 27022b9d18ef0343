package gateway

import (
	"context"
	"crypto/rand"
	"errors"
	"log/slog"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/backoff"
)

// Outside callers can cause failures, so for each code the gateway logs up to logBurst of them at
// once, and after that one per logInterval.
const (
	logBurst    = 100
	logInterval = time.Second
)

// errorIDs issues the IDs under which the failures with one code are logged.
type errorIDs struct {
	mu     sync.Mutex
	budget backoff.Budget
	last   string
}

// next returns the ID for a failure, and whether to log it. A failure that is not logged gets
// the ID of the last one that was.
func (e *errorIDs) next() (id string, log bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if !e.budget.Take(logBurst, logInterval) {
		return e.last, false
	}
	e.last = rand.Text()[:12]
	return e.last, true
}

// conceal logs cause under an ID, and returns a status error that reveals only the summary and that ID.
// Once the caller has gone away, any failure but a panic may be due to that, so it is no error.
func (g *gateway) conceal(ctx context.Context, code codes.Code, summary string, cause error) error {
	level, budget := slog.LevelError, min(code, lastCode)
	if code == codes.Canceled || hungUp(ctx) && code != codes.Internal {
		level, budget = slog.LevelDebug, codes.Canceled
	} else if code == codes.Unauthenticated || code == codes.PermissionDenied {
		level = slog.LevelWarn
	}
	id, log := g.errorIDs[budget].next()
	if log {
		method, ok := grpc.Method(ctx)
		if !ok {
			method, _ = ctx.Value(patternKey{}).(string)
		}
		g.node.System().Logger().Log(ctx, level, "gateway: "+summary,
			"error_id", id, "method", method, "code", code.String(), "error", cause)
	}
	return screenedf(code, "gateway: %s (error ID %s)", summary, id)
}

// hungUp reports whether the caller has gone away before its deadline. A gRPC client also cancels a call that has timed out.
func hungUp(ctx context.Context) bool {
	const transit = 100 * time.Millisecond
	deadline, limited := ctx.Deadline()
	return errors.Is(context.Cause(ctx), context.Canceled) && (!limited || time.Until(deadline) > transit)
}

// lastCode is the highest code that gRPC defines.
const lastCode = codes.Unauthenticated
