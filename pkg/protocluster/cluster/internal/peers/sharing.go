package peers

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/peermsg"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/roster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/clusterpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

const (
	rowTimeout  = 3 * time.Second // for one update of a store's row
	surveyEvery = time.Minute     // while the view stays the same, because the last survey may have missed an answer
)

// Sharing keeps a member from joining unless each of its kinds has one store, and no other running cluster in that store
// (otherclusters.go). It refuses only on proof. A store or a member that doesn't answer proves nothing, and neither does a member of
// v0.17.0.
//
// A sealed view gives a member its identities at once, so the member's calls to its stores wait for the verdict.
type Sharing struct {
	Config

	cluster string                       // its name
	stores  []store                      // of the kinds with state
	others  map[string][]grains.StoreRow // by kind; see grains.StoresKey

	decided chan struct{} // closed once refusal is final
	refusal error

	surveying chan struct{} // has an element while a survey runs
	known     atomic.Pointer[survey]
}

// A survey is what a node has learned about the stores of the kinds in one view.
type survey struct {
	view  *roster.View
	ended time.Time
	ids   grains.StoreIDs
}

// NewSharing returns the Sharing of a node of the named cluster. It takes the kinds with state, and the other kinds that use stores.
func NewSharing(c Config, cluster string, kinds map[string]grains.Persistence, others map[string][]grains.StoreRow) *Sharing {
	s := &Sharing{Config: c, cluster: cluster, stores: storesOf(kinds), others: others,
		decided: make(chan struct{}), surveying: make(chan struct{}, 1)}
	s.known.Store(new(survey))
	return s
}

// Start returns an error if this member, which is in its view, must not stay there. Otherwise it starts the tasks that defend the
// member's claims, and that follow the stores of the other kinds.
func (s *Sharing) Start(ctx context.Context) error {
	s.refusal = s.check(ctx)
	close(s.decided)
	if s.refusal != nil || len(s.stores) == 0 {
		return s.refusal
	}

	for _, st := range s.shareable() {
		s.Tasks.Go("claims", func(ctx context.Context) { s.defend(ctx, st) })
	}
	s.Tasks.Go("stores", s.keepSurveying)
	return nil
}

func (s *Sharing) keepSurveying(ctx context.Context) {
	for ctx.Err() == nil {
		_, viewChanged := s.Roster.Views.Load()
		s.Survey(ctx)
		select {
		case <-viewChanged:
		case <-time.After(surveyEvery):
		case <-ctx.Done():
		}
	}
}

// Accepted reports whether Start has succeeded.
func (s *Sharing) Accepted() bool {
	select {
	case <-s.decided:
		return s.refusal == nil
	default:
		return false
	}
}

// Admit waits for the verdict of Start, and returns nil if the member may call its stores. Its error matches [actor.ErrNotDelivered].
func (s *Sharing) Admit(ctx context.Context) error {
	if s.Accepted() {
		return nil
	}
	select {
	case <-s.decided:
		if s.refusal != nil {
			return fmt.Errorf("%w: %w", actor.ErrNotDelivered, s.refusal)
		}
		return nil
	case <-ctx.Done():
		return fmt.Errorf("%w: waiting to compare this member's stores with others: %w", actor.ErrNotDelivered, context.Cause(ctx))
	}
}

func (s *Sharing) check(ctx context.Context) error {
	own, err := s.readIDs(ctx)
	if err != nil {
		s.warnUnchecked(err)
	}
	s.known.Store(&survey{ids: own})
	if err := s.compare(ctx, own); err != nil {
		return err
	}

	for _, st := range s.shareable() {
		if _, answers := own[st.kinds[0]]; !answers {
			continue
		}
		if err := s.claim(ctx, st); err != nil {
			return err
		}
	}
	return context.Cause(ctx)
}

func (s *Sharing) warnUnchecked(cause error) {
	s.System.Logger().Warn("cluster: joining without a check that this member's store is the cluster's own", "error", cause)
}

// compare returns an error if another member hosts one of the kinds in own with other stores.
func (s *Sharing) compare(ctx context.Context, own grains.StoreIDs) error {
	self := s.Roster.Self()
	hosts := slices.DeleteFunc(slices.Clone(s.Roster.View().Members), func(m roster.Member) bool {
		sharesKind := slices.ContainsFunc(m.Kinds, func(kind string) bool { _, ok := own[kind]; return ok })
		return m.Address == self.Address || !sharesKind
	})

	for i, reply := range s.askAll(ctx, hosts, peermsg.GetStoreIDs(s.asker())) {
		theirs := grains.StoreIDs(reply.GetStoreIds())
		for _, kind := range slices.Sorted(maps.Keys(theirs)) {
			if _, hosted := own[kind]; !hosted || own.Describe(kind) == theirs.Describe(kind) {
				continue
			}
			what := fmt.Sprintf("kind %q", kind)
			if _, isTopics := s.others[kind]; isTopics {
				what = "pubsub.Kind()"
			}
			return fmt.Errorf("the running member at %s has %s for %s, but this member at %s has %s; give all of its hosts the same "+
				"database, or stop them all to change it", hosts[i].Address, theirs.Describe(kind), what, self.Address, own.Describe(kind))
		}
	}
	return nil
}

// readIDs returns the stores of this member's kinds, except for the kinds with a store that fails. It always reads the rows, because
// a database that is restored from a backup without one gets a new ID.
func (s *Sharing) readIDs(ctx context.Context) (_ grains.StoreIDs, failure error) {
	all := make(grains.StoreIDs)
	read := func(kinds []string, rows ...grains.StoreRow) {
		ids := make([]string, len(rows))
		for i, row := range rows {
			if ids[i] = row.MemoryID(); ids[i] != "" {
				continue
			}
			if err := update(ctx, row, func(r *grains.StoreRecord) { ids[i] = r.ID }); err != nil {
				failure = err
				return
			}
		}
		for _, kind := range kinds {
			all[kind] = strings.Join(ids, " ")
		}
	}

	for _, st := range s.stores {
		read(st.kinds, st.row())
	}
	for kind, rows := range s.others {
		read([]string{kind}, rows...)
	}
	return all, failure
}

func update(ctx context.Context, row grains.StoreRow, change func(*grains.StoreRecord)) error {
	ctx, cancel := context.WithTimeout(ctx, rowTimeout)
	defer cancel()
	return row.Update(ctx, change)
}

// asker returns this node's member ID, or "" on a client.
func (s *Sharing) asker() string {
	if s.Roster.Client {
		return ""
	}
	return s.Roster.Self().ID
}

// answer returns the reply to a request for store IDs. A joining member can't be dialed until it is in this member's view too.
func (s *Sharing) answer(ctx context.Context, m *peermsg.Query) *clusterpb.ContractReply {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	s.Roster.Await(ctx, func(v *roster.View) bool { return m.GetAsker() == "" || v.Has(m.GetAsker()) })
	if m.GetIfAccepted() && s.Admit(ctx) != nil {
		return new(clusterpb.ContractReply)
	}

	ids, _ := s.readIDs(ctx)
	return &clusterpb.ContractReply{StoreIds: ids}
}

// Known returns the result of the last survey. It doesn't block.
func (s *Sharing) Known() grains.StoreIDs { return s.known.Load().ids }

// Survey returns the stores of the view's kinds, as far as it can learn them. It asks once for each view and minute. If this member hosts
// all kinds and has only one store, there is nothing to tell apart, and the result is empty.
func (s *Sharing) Survey(ctx context.Context) grains.StoreIDs {
	select {
	case s.surveying <- struct{}{}:
		defer func() { <-s.surveying }()
	case <-ctx.Done():
		return s.Known()
	}
	view := s.Roster.View()
	last := s.known.Load()
	if last.view == view && time.Since(last.ended) < surveyEvery {
		return s.Known()
	}

	ids := make(grains.StoreIDs)
	if hosts := s.hostsOfOtherKinds(); len(hosts) > 0 || len(s.stores) > 1 {
		for _, reply := range s.askAll(ctx, hosts, peermsg.GetCheckedStoreIDs(s.asker())) {
			maps.Copy(ids, reply.GetStoreIds())
		}
		for _, kind := range s.Roster.Self().Kinds {
			delete(ids, kind)
		}
		own, _ := s.readIDs(ctx)
		maps.Copy(ids, own)
	}
	for kind, id := range last.ids {
		if _, answered := ids[kind]; !answered && last.view == view { // the same members still have the same stores
			ids[kind] = id
		}
	}
	if ctx.Err() == nil {
		s.known.Store(&survey{view, time.Now(), ids})
	}
	return ids
}

// hostsOfOtherKinds returns members that together host all the kinds that this node doesn't.
func (s *Sharing) hostsOfOtherKinds() (hosts []roster.Member) {
	var covered []string
	if !s.Roster.Client {
		covered = slices.Clone(s.Roster.Self().Kinds)
	}
	isNew := func(kind string) bool { return !grains.IsDelivery(kind) && !slices.Contains(covered, kind) }
	for _, m := range others(s.Roster) {
		if slices.ContainsFunc(m.Kinds, isNew) {
			hosts = append(hosts, m)
			covered = append(covered, m.Kinds...)
		}
	}
	return hosts
}
