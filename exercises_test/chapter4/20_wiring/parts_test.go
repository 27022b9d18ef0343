package wiring_test

import (
	"context"
	"fmt"
	"time"

	kinds "github.com/protocluster/workshop/chapters/chapter4/01_kinds"
	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	lookup "github.com/protocluster/workshop/chapters/chapter4/04_lookup"
	failover "github.com/protocluster/workshop/chapters/chapter4/06_failover"
	eviction "github.com/protocluster/workshop/chapters/chapter4/07_eviction"
	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	"github.com/protocluster/workshop/chapters/todo"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// needParts ends the test if a part is still a stub. That happens only under plain go test, which has no stand-ins.
func needParts(ctx context.Context, s *story.Story) {
	id := user(1)
	_, placementErr := placement.Owner(id, nil)
	_, lookupErr := lookup.New(emptyCluster{}).Locate(ctx, id)
	passivator := eviction.New(eviction.Policy{Sweep: time.Second}, func(cluster.Identity) {})

	for _, part := range []struct {
		exercise string
		isStub   bool
	}{
		{"Kinds", todo.Is(kinds.New().Register(cluster.Kind{}))},
		{"Placement", todo.Is(placementErr)},
		{"Lookup", todo.Is(lookupErr)},
		{"Lease", trustsLateAnswer()},
		{"Failover", todo.Is(failover.New(placement.Owner, time.Second).Admit(time.Now(), failover.Lease{}, id))},
		{"Eviction", todo.Is(passivator.Started(id))},
	} {
		if part.isStub {
			s.Fatal(story.Failure{
				Happened: fmt.Sprintf("This test needs %s, which is not solved yet.", part.exercise),
				Lesson:   `Run "go tool workshop test wiring", which lets the reference solution stand in for it.`,
				Read:     "what-to-write",
			})
		}
	}
}

// emptyCluster is a [lookup.Node] on which no identity has an owner.
type emptyCluster struct{ lookup.Node }

func (emptyCluster) Self() cluster.Member { return self }

func (emptyCluster) Owner(id cluster.Identity) (cluster.Member, error) {
	return cluster.Member{}, &cluster.NoHostError{ID: id}
}

func trustsLateAnswer() bool {
	l := lease.New()
	l.Sent(1, time.Second)
	l.Answered(1, 9*time.Second)
	return l.Serves(9 * time.Second)
}
