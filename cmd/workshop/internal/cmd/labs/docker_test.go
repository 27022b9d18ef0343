package labs

import (
	"strings"
	"testing"

	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

func TestStatusText_UnreachableClient(t *testing.T) {
	s := &dockerlab.Status{
		Code: labproc.Mine, Page: "http://127.0.0.1:8080", Epoch: 7, Unavailable: 1, Users: 3,
		Rows: []dockerlab.Row{{Name: "client", State: "running", Health: "healthy"}, {Name: "member-1", State: "running", Health: "healthy", Users: 2, InView: true}},
	}
	if got := statusText(s); !strings.Contains(got, "at epoch 7; 1 of 3 users are unavailable") || !strings.Contains(got, "2 users  in the view") {
		t.Errorf("status =\n%s", got)
	}
	s.Epoch, s.Unavailable, s.Users, s.Rows[1].Users, s.Rows[1].InView = 0, 0, 0, 0, false
	s.Silence = "failed to get the client's report"
	got := statusText(s)
	if !strings.Contains(got, s.Silence) || !strings.Contains(got, "member-1  running  healthy\n") {
		t.Errorf("status with an unreachable client =\n%s", got)
	}
	for _, wrong := range []string{"0 of 0", "epoch", "not in the view"} {
		if strings.Contains(got, wrong) {
			t.Errorf("status with an unreachable client contains %q:\n%s", wrong, got)
		}
	}
}
