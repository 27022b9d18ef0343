package balance_test

import (
	"context"
	"fmt"
	"slices"
	"time"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// needParts returns the view of three members, named in the order in which the learner's placement picks them.
// It ends the test if a part is still a stub. That happens only under plain go test, which has no stand-ins.
func needParts(s *story.Story) []Listing {
	view, err := rank()
	for _, part := range []struct {
		exercise string
		isStub   bool
	}{{"Placement", err != nil}, {"Lease", trustsLateAnswer()}, {"Wallet", savesNothing()}} {
		if part.isStub {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("This test needs %s, which is not solved yet.", part.exercise),
				Lesson:   `Run "go tool workshop test balance", which lets the reference solution stand in for it.`,
				Read:     "what-to-write",
			})
		}
	}
	return view
}

func rank() (view []Listing, err error) {
	left := []Listing{{"a", "10.0.0.1:8000"}, {"b", "10.0.0.2:8000"}, {"c", "10.0.0.3:8000"}}
	for len(left) > 0 {
		owner, err := placement.Owner(cluster.Identity{Kind: "wallet", Identity: "ada"}, members(left))
		if err != nil {
			return nil, err
		}
		view = append(view, Listing{fmt.Sprint("n", len(view)+1), owner.Address})
		left = slices.DeleteFunc(left, func(l Listing) bool { return l.Address == owner.Address })
	}
	return view, nil
}

func trustsLateAnswer() bool {
	l := lease.New()
	l.Sent(1, time.Second)
	l.Answered(1, 9*time.Second)
	return l.Serves(9 * time.Second)
}

func savesNothing() bool {
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	w := new(World)
	if active, err := (&Host{link: w.link}).activate(ctx); err == nil {
		_, _ = active.Deposit(ctx, "d1", amount) // only the store's contents matter
	}
	return w.store.data == nil
}
