package page

import (
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
)

// A member that was unresponsive reports 30 seconds of counts at once. The failure rate
// must compare requests and failures over the same period.
func TestPoint_Failing(t *testing.T) {
	at := time.Unix(1e9, 0)
	report := func(r *rates, after time.Duration, requests, failures uint64) {
		latency := make([]uint64, 10)
		latency[9] = requests
		reply := &dashboardpb.ReportReply{Latency: latency, Failures: failures}
		r.add(at.Add(after), map[string]pollResult{"a:1": {Response: survey.Response{Reply: reply, Answered: at.Add(after)}}})
	}
	var r rates
	report(&r, 0, 100, 0)
	report(&r, 30*time.Second, 3100, 30)
	if last := r.points[0]; last.Requests != 100 || last.Failing() != 1 {
		t.Errorf("got %v requests per second with %v%% failing, want 100 and 1%%", last.Requests, last.Failing())
	}
}
