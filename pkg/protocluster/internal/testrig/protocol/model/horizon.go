package model

import "math/bits"

// forgetBarriers discards barriers that cannot matter. For each view whose owner may
// still activate the identity, it keeps the barriers that the owner awaits. It also keeps
// each member's latest barrier up to that view, if the barrier helps to complete a newer
// view than the last complete one. The newest view stands in for future views, whose
// barriers have not been sent yet.
func (r *reducer) forgetBarriers(s *State) {
	if r.config.Mutation == EpochsGoBack {
		return
	}
	var keep [Nodes]uint8
	views := r.undecided(s)
	if r.leastComplete(s, views) > 0 {
		s.past = 0 // owners before the retained views are irrelevant
	}
	first := 2 // completing view 1 changes nothing if no view precedes it
	if s.past != 0 || r.config.Mutation == PruneTooFar {
		first = 1
	}
	for e := 1; e <= int(s.epoch); e++ {
		if views>>e&1 == 0 {
			continue
		}
		if n := r.views.owner(s.View(e)); n >= 0 {
			awaited := r.activations.awaited(s, n, e)
			for k := range Nodes {
				if awaited.Has(k) {
					keep[k] |= 1 << e
				}
			}
		}
		complete := r.activations.complete(s, e)
		for k := range Nodes {
			if d := bits.Len8(s.done[k]&(2<<e-1)) - 1; d >= max(first, complete) && s.Newest().Members().Has(k) {
				keep[k] |= 1 << d
			}
		}
	}
	for k := range keep {
		s.done[k] &= keep[k]
	}
}

// undecided returns a bitmap of the newest view and every view whose owner may still
// activate the identity. An owner never returns to a view that it has left, and keeps the
// identity until it leaves the view.
func (r *reducer) undecided(s *State) uint8 {
	views := uint8(1) << s.epoch
	for e := 1; e <= int(s.epoch); e++ {
		n := r.views.owner(s.View(e))
		if n >= 0 && (int(s.at[n]) < e || int(s.at[n]) == e && !s.active.Has(n)) {
			views |= 1 << e
		}
	}
	return views
}

// leastComplete returns the oldest of the last complete epochs of the given views.
func (r *reducer) leastComplete(s *State, views uint8) int {
	least := int(s.epoch)
	for e := 1; e <= int(s.epoch); e++ {
		if views>>e&1 == 1 {
			least = min(least, r.activations.complete(s, e))
		}
	}
	return least
}

// forgetViews discards the views that no node has installed or can install, keeping only
// their owners since the last complete view. It then renumbers the epochs from the oldest
// retained view, and reports whether the numbers changed. This is sound because the rules
// depend only on the order of epochs and on a view's predecessor, which is retained while
// it matters.
func (r *reducer) forgetViews(s *State) bool {
	if r.config.Mutation == EpochsGoBack {
		return false
	}
	base, complete := r.oldest(s)
	for q := max(complete, 1); q < base; q++ {
		if o := r.views.owner(s.View(q)); o >= 0 {
			s.past |= setOf(o)
		}
	}
	if s.past != 0 {
		var members Set
		for q := base; q <= int(s.epoch); q++ {
			members |= s.View(q).Members()
		}
		s.past &= members
	}
	if base > 1 {
		s.renumber(base - 1)
	}
	return base > 1
}

// oldest returns the epoch of the oldest relevant view, and the oldest last complete
// epoch among the undecided views. A view is relevant if a node has installed it or can
// install it, if it precedes an unsettled newest view, or if a retained barrier for it
// can help to complete a view. That complete epoch is also relevant if the undecided
// views disagree on it.
func (r *reducer) oldest(s *State) (base, complete int) {
	base = int(s.epoch)
	if s.made != settled {
		base--
	}
	if r.config.Mutation == BlindWrite || r.config.Mutation == BarrierPrevious {
		base = min(base, int(s.epoch)-2)
	}
	for i := range r.config.Nodes {
		if at := s.next(i); at != 0 {
			base = min(base, at)
		}
	}
	complete = r.leastComplete(s, r.undecided(s))
	if complete != r.activations.complete(s, int(s.epoch)) {
		base = min(base, complete)
	}
	for k := range Nodes {
		if later := s.done[k] >> (complete + 1); later != 0 && !r.config.FullHistory {
			base = min(base, complete+1+bits.TrailingZeros8(later))
		}
	}
	if r.config.Mutation == BarrierPrevious {
		base--
	}
	return max(base, 1), complete
}

// next returns the epoch that node i has installed, or else the first that it can
// install, or 0 if there is none.
func (s *State) next(i int) int {
	if s.at[i] != 0 || !s.used.Has(i) {
		return int(s.at[i])
	}
	for e := 1; e < int(s.epoch); e++ {
		if s.View(e).Members().Has(i) {
			return e
		}
	}
	return int(s.epoch)
}

// renumber subtracts d from every epoch.
func (s *State) renumber(d int) {
	s.views = s.views >> (8 * d) &^ 0xff
	s.since = s.since >> (4 * d) &^ 0xf
	s.epoch -= uint8(d)
	s.token = uint8(max(0, int(s.token)-d))
	for i := range s.at {
		if s.at[i] != 0 && s.at[i] != gone {
			s.at[i] -= uint8(d)
		}
		s.done[i] = s.done[i] >> d &^ 1
	}
}
