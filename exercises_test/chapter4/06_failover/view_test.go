package failover_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestChange_DoesNotModifyView(t *testing.T) {
	s := story.Begin(t, "Change does not modify the view, which is shared.")
	g := gate(s, (&places{lists: map[cluster.Identity]string{user1: "n3"}}).owner)
	for i, v := range []*cluster.View{view(1, "n1 down", "n2", "n3"), view(2, "n2 down", "n3 leaving", "n4"), view(3, "n4", "n5 joining")} {
		before := fmt.Sprint(v.Members)
		g.change(time.Duration(i)*term, v)
		s.Need(notImplemented(), story.Failure{Read: "reporting-departed-members"})
		_ = g.admit(time.Duration(i+1)*term, user1)
		if after := fmt.Sprint(v.Members); after != before {
			s.Fatal(story.Failure{
				Misconception: "edits-the-view",
				Happened:      fmt.Sprintf("The gate modified the members of the view for epoch %d.", v.Epoch),
				Got:           after, Want: before,
				Lesson: "Views are immutable. All goroutines on the member share the same view and read it without a lock.",
				Read:   "reporting-departed-members",
			})
		}
	}
}
