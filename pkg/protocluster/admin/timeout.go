package admin

import (
	"context"
	"encoding/json"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// The defaults for -timeout.
const (
	queryTimeout = 15 * time.Second
	drainMargin  = time.Minute // is added to the member's drain time
	bulkTimeout  = 10 * time.Minute
)

// chooseTimeout returns how long to wait for the result of q.
func (q *invocation) chooseTimeout(ctx context.Context, node dashboardpb.ReporterClient) time.Duration {
	switch {
	case q.timeout > 0:
		return q.timeout
	case q.drains():
		return drainTime(ctx, node, q.GetArgument()) + drainMargin
	case q.all, q.kind != "":
		return bulkTimeout
	}
	return queryTimeout
}

// drainTime finds out a member's drain time with a dry run. It returns zero if the node is too old to report it, or after an error,
// which the drain itself then reports.
func drainTime(ctx context.Context, node dashboardpb.ReporterClient, member string) time.Duration {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var plan struct {
		Seconds float64 `json:"drainSeconds"`
	}
	reply, err := node.Ask(ctx, &dashboardpb.AskRequest{Command: "drain", Argument: member})
	if err != nil || json.Unmarshal(reply.GetJson(), &plan) != nil {
		return 0
	}
	const year = 365 * 24 * time.Hour // a drain time that stands for "forever" must not overflow
	return time.Duration(min(plan.Seconds, year.Seconds()) * float64(time.Second))
}
