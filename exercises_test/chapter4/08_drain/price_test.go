package drain_test

import (
	"context"
	"math/rand/v2"
	"testing"
	"time"

	drain "github.com/protocluster/workshop/chapters/chapter4/08_drain"
	"github.com/protocluster/workshop/exercises_test/internal/price"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

func TestPrice(t *testing.T) {
	price.Tag(t, "A member with ten users is drained. user/1 takes 2s to stop, and the others take 0.1s. user/11 was "+
		"admitted earlier, appears 0.5s later, and takes 1.5s.",
		func(t *testing.T, s *story.Story, _ *rand.Rand) []price.Cost {
			const cordon, slowest = 100 * time.Millisecond, 2 * time.Second
			m := newMember(s)
			m.takes["Cordon"] = cordon
			for n := range 10 {
				m.active = append(m.active, user(n+1))
				m.takes["Stop "+user(n+1).String()] = 100 * time.Millisecond
			}
			m.takes["Stop "+user(1).String()] = slowest
			m.takes["Stop "+user(11).String()] = 1500 * time.Millisecond
			m.late[user(11)] = cordon + 500*time.Millisecond
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			began := time.Now()
			s.Need(drain.New(m).Drain(ctx), story.Failure{Happened: "Drain returned an error although every step succeeded."})
			took := price.Took("time to drain the member", time.Since(began), cordon+slowest, "Cordon takes 0.1s, and then the slowest activation takes 2s.")
			if late := m.one("Stop "+user(11).String(), ""); late.from >= cordon+slowest {
				took.Source = "user/11 wasn't stopped until all the others had finished."
			}
			return []price.Cost{took}
		})
}
