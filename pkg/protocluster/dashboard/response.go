package dashboard

import (
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// silenceLimit is how long a member can go without responding before the dashboard
// reports it. A refused connection is reported immediately.
const silenceLimit = time.Second

// A response is the outcome of asking a node for its report.
type response struct {
	reply    *dashboardpb.ReportReply // the latest; nil before the first
	answered time.Time                // when it arrived
	waited   time.Time                // when the wait for the next report began
	err      error                    // error from the last request, if it failed
}

// responding reports whether a node is currently responding.
func (r response) responding(now time.Time) bool {
	return r.reply != nil && status.Code(r.err) != codes.Unavailable && now.Sub(r.waited) < silenceLimit
}

// leases reports whether a node uses leases.
func (r response) leases() bool { return r.reply.GetStoreAge() != 0 || r.reply.GetLeased() }

// serving reports whether a node's actors can currently handle messages.
func (r response) serving(now time.Time) bool {
	return r.responding(now) && (r.reply.GetStrict() == 0 || r.reply.GetLeased())
}
