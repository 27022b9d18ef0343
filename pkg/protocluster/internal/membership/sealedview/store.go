package sealedview

import (
	"fmt"
	"time"
)

// storeClient issues the node's reads and writes, one at a time, and tracks what their
// results reveal about the store: its record, its availability and any lost writes.
type storeClient struct {
	*env

	stored             *View  // the view last seen in the store, or nil
	garbled            bool   // the record was corrupt
	hasRead            bool   // at least one read has succeeded
	version            uint64 // the version last seen
	stale              bool   // a failed write suggests that the record has changed
	readWanted         bool   // a read is needed as soon as possible
	reading            bool
	installedSinceRead bool          // a view has been installed since the last read began
	pending            *View         // the write in flight
	spansSuspension    bool          // the operation in flight began before a suspension
	ownSeal            string        // the seal of the last view that this node wrote
	nextReadAt         time.Duration // earliest time for the next read
	observedSince      time.Duration // start of the current run of reads without a long gap or a rollback
	rolledBack         bool          // the store has lost a write and has not been repaired yet
	rolledBackTo       Stamp         // the view that the store held after that loss
	lastContact        time.Duration // when the last successful operation was sent
	nonces             uint64
}

// readIfNeeded reads the store if a read is needed.
func (s *storeClient) readIfNeeded() {
	if s.readWanted && !s.busy() && s.now >= s.nextReadAt {
		s.readWanted = false
		s.reading = true
		s.spansSuspension = false
		s.installedSinceRead = false
		s.nextReadAt = s.now + s.params.Renew/25 // rate-limit reads
		s.emit(ReadStore{})
	}
}

// install notes that a read in flight may predate the newly installed view. Their times cannot show that, because they may be equal.
func (s *storeClient) install() { s.installedSinceRead = true }

func (s *storeClient) busy() bool { return s.reading || s.pending != nil }

// changed reports whether the view in a watch notification may differ from the installed one.
func (s *storeClient) changed(v *View) bool {
	return s.view == nil || v == nil || v.Nonce != s.view.Nonce
}

// finishRead records the result of a read and reports whether it is usable. doubted is
// whether an earlier read failed to return the installed view.
func (s *storeClient) finishRead(e Read, doubted bool) bool {
	s.reading = false
	if e.Err != nil {
		s.nextReadAt = s.now + s.params.Renew
		s.readWanted = true
		return false
	}
	if s.outdated() {
		return false
	}
	s.recordContact(e.Sent)
	if s.installedSinceRead && (e.View == nil || !e.View.follows(s.view)) {
		s.readWanted = true // the read may predate the installed view
		return false
	}
	if s.hasRead && !s.continues(e, doubted) {
		s.recordRollback(e.Sent, e.View)
	}
	s.stored = e.View
	s.version = e.Version
	s.garbled = e.Garbled != nil
	s.hasRead = true
	s.stale = false
	return true
}

// continues reports whether e is consistent with the previous read, assuming that the
// store has lost no writes.
func (s *storeClient) continues(e Read, doubted bool) bool {
	before := s.stored
	switch {
	case s.garbled || e.Garbled != nil:
		return s.garbled && e.Garbled != nil
	case before != nil && e.View != nil:
		// If the installed view reappears after being lost, the store has been rolled
		// back again.
		reappeared := s.view != nil && doubted && before.Stamp != s.view.Stamp && e.View.Stamp == s.view.Stamp
		return e.View.succeeds(before) && !reappeared
	case before != nil:
		return false
	}
	return e.View == nil || e.View.Before.Epoch == 0 && s.view == nil // another node has created a cluster
}

// awaits reports whether e is the result of the write in flight.
func (s *storeClient) awaits(e WriteResult) bool {
	return s.pending != nil && e.Nonce == s.pending.Nonce
}

// finishWrite records the result of a write. It returns the written view, or nil if
// the write failed or its result is out of date.
func (s *storeClient) finishWrite(e WriteResult) *View {
	if !s.awaits(e) {
		return nil
	}
	v := s.pending
	s.pending = nil
	if !e.Applied {
		s.readWanted, s.stale = true, true
		if e.Err != nil {
			s.nextReadAt = s.now + s.params.Renew/2
		}
		return nil
	}
	if s.outdated() {
		return nil
	}
	s.recordContact(e.Sent)
	amends := v.Nonce != v.Seal // otherwise v is a new view, which a peer may have pushed before the store responded
	isInstalled := s.view != nil && v.Stamp == s.view.Stamp
	wasMissing := s.stored == nil || s.stored.Stamp != v.Stamp
	if amends && isInstalled && wasMissing {
		s.recordRollback(e.Sent, v) // the view was lost, and this write restored it with an intent
	}
	s.stored = v
	s.version = e.Version
	s.garbled = false
	if s.view != nil && v.Epoch < s.view.Epoch {
		s.readWanted = true // a newer view has been installed since
		return nil
	}
	return v
}

// clockStopped ends the current run of reads and invalidates the operation in flight.
func (s *storeClient) clockStopped() {
	s.lastContact = never
	s.spansSuspension = s.busy()
}

// outdated reports whether a store response must be discarded because a suspension made
// its age unknown. If so, it schedules a new read.
func (s *storeClient) outdated() bool {
	if s.spansSuspension {
		s.readWanted, s.stale = true, true
	}
	return s.spansSuspension
}

// recordContact records a response to a store request that was sent at the given time.
func (s *storeClient) recordContact(sent time.Duration) {
	if sent-s.lastContact > s.params.Term() {
		s.observedSince = sent
	}
	s.lastContact = max(s.lastContact, sent)
}

// recordRollback records that the store has lost a write and now holds v.
func (s *storeClient) recordRollback(sent time.Duration, v *View) {
	s.observedSince = sent
	s.rolledBack = true
	s.rolledBackTo = Stamp{}
	if v != nil {
		s.rolledBackTo = v.Stamp
	}
}

// repairsRollback reports whether the stored view v repairs a rollback. Other members must have had
// time to restore the lost view. In addition, v must have been written since the
// rollback, so that its epoch exceeds the lost ones.
func (s *storeClient) repairsRollback(now time.Duration, v Stamp) bool {
	return s.settled(now) && v != s.rolledBackTo
}

// settled reports whether the node has observed the store continuously for long enough to
// rely on it.
func (s *storeClient) settled(now time.Duration) bool {
	isRecent := now-s.lastContact < s.params.Term()
	isLongEnough := s.lastContact-s.observedSince >= s.params.Outlast(s.params.Settle)
	return isRecent && isLongEnough || !s.params.enforces(settling)
}

// write starts a compare-and-swap of the record, unless another operation is in flight.
func (s *storeClient) write(v *View) {
	if s.busy() {
		return
	}
	if v.Seal == v.Nonce { // v is a new view, not an amendment
		s.ownSeal = v.Seal
	}
	s.pending, s.spansSuspension = v, false
	s.emit(WriteStore{v, s.version, s.padding(v)})
}

// reserve is the room in bytes that an admission must leave in the store. Leaves, exclusions and
// intents all enlarge the record before a member is removed from it.
const reserve = 512

// padding returns reserve if v admits a joiner, and otherwise 0. Small views are padded too,
// because the store's limit is unknown.
func (s *storeClient) padding(v *View) int {
	amends := v.Nonce != v.Seal // an intent may amend a fork, whose members only look new
	if amends || s.view == nil || len(v.Members) == 0 {
		return 0
	}
	if youngest := v.Members[len(v.Members)-1].ID; !s.view.Has(youngest) {
		return reserve
	}
	return 0
}

// mayWrite reports whether no store operation is in flight and the store holds the
// installed view without an override. It schedules a read if the cached record is out of
// date.
func (s *storeClient) mayWrite() bool {
	if s.stale || s.stored == nil || s.stored.Nonce != s.view.Nonce {
		s.readWanted = true
		return false
	}
	return !s.busy() && s.view.Override == ""
}

// nonce returns a unique name for a write.
func (s *storeClient) nonce() string {
	s.nonces++
	return fmt.Sprintf("%s-%d", s.self, s.nonces)
}
