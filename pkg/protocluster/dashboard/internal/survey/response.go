package survey

import (
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// SilenceLimit is how long a member can go without responding before the dashboard
// reports it. A refused connection is reported immediately.
const SilenceLimit = time.Second

// A Response is the outcome of asking a node for its report.
type Response struct {
	Reply    *dashboardpb.ReportReply // the latest; nil before the first
	Answered time.Time                // when it arrived
	Waited   time.Time                // when the wait for the next report began
	Err      error                    // error from the last request, if it failed
}

// Responding reports whether a node is currently responding.
func (r Response) Responding(now time.Time) bool {
	return r.Reply != nil && status.Code(r.Err) != codes.Unavailable && now.Sub(r.Waited) < SilenceLimit
}

// leases reports whether a node uses leases.
func (r Response) leases() bool { return r.Reply.GetStoreAge() != 0 || r.Reply.GetLeased() }

// Serving reports whether a node's actors can currently handle messages.
func (r Response) Serving(now time.Time) bool {
	return r.Responding(now) && (r.Reply.GetStrict() == 0 || r.Reply.GetLeased())
}
