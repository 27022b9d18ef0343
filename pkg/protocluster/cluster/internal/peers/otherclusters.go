package peers

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// This file keeps a member from joining while a rival is running: another cluster that keeps one of its kinds in the same store.
// Each would activate the same identities, and lock the other out of their state.
//
// A store's row has a claim for each kind. An idle cluster writes nothing, and may be unreachable from here, so its claim doesn't show
// whether it is running. A joining member therefore challenges a claim that is not its cluster's, and the kind's first host answers by
// writing it again.

const (
	// defendEvery is how often a kind's first host looks for a challenge, and challengeEvery how often a challenger looks for the answer.
	defendEvery, challengeEvery = 2 * time.Second, 250 * time.Millisecond
	// answerTime is how long a cluster has to show that it is running.
	answerTime = 5 * time.Second
	// mergeTime is how long a rival must keep answering. Members that start together may take that long to find each other, and so may
	// those whose provider has lost its data.
	mergeTime = 10 * time.Second
	// releaseTimeout is how long a leaving member tries to release its claims. If it fails, that only delays another cluster's start.
	releaseTimeout = time.Second
)

// shareable returns the stores that another process can use too.
func (s *Sharing) shareable() []store {
	return slices.DeleteFunc(slices.Clone(s.stores), func(st store) bool { return st.row().MemoryID() != "" })
}

// claim claims the kinds of st for this member's cluster. It returns an error if a rival keeps answering, or if ctx is done.
func (s *Sharing) claim(ctx context.Context, st store) error {
	began := time.Now()
	lastAnswer := began
	var challenged map[string]grains.StoreClaim // by kind; nil before the first round
	for {
		var foreign map[string]grains.StoreClaim
		var answered, claimed bool
		err := update(ctx, st.row(), func(r *grains.StoreRecord) {
			foreign = s.foreignClaims(r, st.kinds)
			answered = challenged != nil && hasAnswer(challenged, foreign)
			claimed = len(foreign) == 0 || !answered && time.Since(lastAnswer) >= answerTime
			if claimed {
				s.takeClaims(r, st.kinds)
				return
			}
			for kind, c := range foreign {
				c.Challenged = true
				r.Claims[kind] = c
			}
		})

		switch {
		case err != nil:
			s.warnUnchecked(err)
			return context.Cause(ctx)
		case claimed:
			return nil
		case answered && time.Since(began) >= mergeTime:
			return fmt.Errorf("%s is running on the same store as this member of %q; give each cluster its own database or "+
				"schema, or join that cluster with the same name and provider", describeOtherCluster(foreign), s.cluster)
		case answered:
			lastAnswer = time.Now()
		}

		challenged = foreign
		if !background.Sleep(ctx, challengeEvery) {
			return fmt.Errorf("%s may be running on the same store: %w", describeOtherCluster(foreign), context.Cause(ctx))
		}
	}
}

// foreignClaims returns the claims of other clusters to the given kinds.
func (s *Sharing) foreignClaims(r *grains.StoreRecord, kinds []string) map[string]grains.StoreClaim {
	foreign := maps.Clone(r.Claims)
	maps.DeleteFunc(foreign, func(kind string, c grains.StoreClaim) bool { return !slices.Contains(kinds, kind) || s.isOurs(c) })
	return foreign
}

// isOurs reports whether c is a claim of this member's cluster. The ID of a sealed view outlasts a crash of all members.
func (s *Sharing) isOurs(c grains.StoreClaim) bool {
	view := s.Roster.View()
	return view.Has(c.Member) || c.ClusterID != "" && c.ClusterID == view.ClusterID
}

// hasAnswer reports whether a member has written one of the claims in now since those in before were read.
func hasAnswer(before, now map[string]grains.StoreClaim) bool {
	for kind, c := range now {
		if c.Serial != before[kind].Serial {
			return true
		}
	}
	return false
}

// takeClaims claims those of kinds that this member's cluster hasn't.
func (s *Sharing) takeClaims(r *grains.StoreRecord, kinds []string) {
	for _, kind := range kinds {
		if !s.isOurs(r.Claims[kind]) {
			r.Claims[kind] = s.newClaim()
		}
	}
}

func (s *Sharing) newClaim() grains.StoreClaim {
	self := s.Roster.Self()
	return grains.StoreClaim{Cluster: s.cluster, ClusterID: s.Roster.View().ClusterID, Member: self.ID, Address: self.Address,
		Serial: rand.Text()}
}

// describeOtherCluster names one of the clusters that have claims, which must not be empty, and its kind.
func describeOtherCluster(claims map[string]grains.StoreClaim) string {
	kind := slices.Min(slices.Collect(maps.Keys(claims)))
	return fmt.Sprintf("another cluster named %q, whose member at %s hosts kind %q,", claims[kind].Cluster, claims[kind].Address, kind)
}

// defend answers the challenges to the kinds of st whose first host is this member, until ctx is done. It also writes their claims
// if they are missing, as they are if the store was down when the member joined.
func (s *Sharing) defend(ctx context.Context, st store) {
	for background.Sleep(ctx, defendEvery) {
		led := slices.DeleteFunc(slices.Clone(st.kinds), func(kind string) bool { return !s.isFirstHost(kind) })
		if len(led) == 0 {
			continue
		}
		_ = update(ctx, st.row(), func(r *grains.StoreRecord) { // the next round retries after an error
			for _, kind := range led {
				if c, exists := r.Claims[kind]; !exists || c.Challenged {
					r.Claims[kind] = s.newClaim()
				}
			}
		})
	}
}

func (s *Sharing) isFirstHost(kind string) bool {
	self, members := s.Roster.Self(), s.Roster.View().Members
	first := slices.IndexFunc(members, func(m roster.Member) bool { return m.Status == roster.Up && slices.Contains(m.Kinds, kind) })
	return self.Status == roster.Up && first >= 0 && members[first].ID == self.ID
}

// Release deletes the claims to the kinds whose last host is this leaving member, so that the next cluster need not wait for an answer.
func (s *Sharing) Release(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, releaseTimeout)
	defer cancel()
	for _, st := range s.shareable() {
		last := slices.DeleteFunc(slices.Clone(st.kinds), s.Roster.HostedElsewhere)
		if len(last) == 0 {
			continue
		}
		_ = st.row().Update(ctx, func(r *grains.StoreRecord) {
			maps.DeleteFunc(r.Claims, func(kind string, c grains.StoreClaim) bool { return slices.Contains(last, kind) && s.isOurs(c) })
		})
	}
}
