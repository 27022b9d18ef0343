package placement_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	placement "github.com/protocluster/workshop/chapters/chapter4/03_placement"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestPrice(t *testing.T) {
	price.Tag(t, "A thousand users are placed on four members.",
		func(_ *testing.T, s *story.Story, _ *rand.Rand) []price.Cost {
			var members []cluster.Member
			for n := range 4 {
				members = append(members, cluster.Member{ID: fmt.Sprint("n", n+1), Address: fmt.Sprint("127.0.0.1:", 8081+n), Kinds: []string{"user"}, Status: cluster.Up})
			}
			const users = 1000
			lives, fullest := map[string]int{}, 0
			for n := range users {
				owner, err := placement.Owner(cluster.NewClusterIdentity("user", fmt.Sprint(n)), members)
				s.Need(err, story.Failure{Happened: "Owner found no owner among four members."})
				lives[owner.ID]++
				fullest = max(fullest, lives[owner.ID])
			}
			id := cluster.NewClusterIdentity("user", "123")
			each := testing.AllocsPerRun(users, func() { _, _ = placement.Owner(id, members) })
			return []price.Cost{
				{
					What: "users on the most loaded member", Is: int64(fullest), Least: users / 4, Why: "A perfectly even split gives each member a quarter.",
					Source: "Hashing places users pseudorandomly and ignores load. In return, it needs no directory.",
				},
				price.Allocated("allocations per call to Owner", each, "No intermediate value outlives the call, and Owner runs on every lookup."),
			}
		})
}
