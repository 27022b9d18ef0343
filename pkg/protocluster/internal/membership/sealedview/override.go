package sealedview

import (
	"slices"
	"time"
)

// overrider declares, cancels and executes overrides. An override recovers from losing a
// majority of the voters at once, which makes normal removal impossible, or from losing
// every member. It also replaces members that can no longer reach the store. A survivor or
// a joiner writes an intent to the store, waits until every view confirmation must have
// expired, and then forces a new view. A monitor that still has a quorum cancels the intent.
type overrider struct {
	*env
	store   *storeClient
	peers   *peerTable
	lease   *leaseHolder
	joiners *joinQueue

	intent          string        // the pending intent, or ""
	pendingSince    time.Duration // pending at least since this time, including time that other nodes observed
	intentSeenAt    time.Duration // when this node first saw the intent
	lastRecoverable time.Duration // when canRecover was last true
	lastSignOfLife  time.Duration // for a joiner, the last sign of a live member
	recordNonce     string        // the nonce of the last record seen
	recordSeenAt    time.Duration // when that record was first seen
	attempts        int           // intents declared without success, for backoff
	reportedAt      time.Duration // when progress was last reported
	ownIntent       string        // the last intent that this node declared
}

// observe records the pending intent, if any. An intent that is canceled and declared
// again counts as a new one.
func (o *overrider) observe(v *View) {
	isNewIntent := v.Override != "" && v.Override != o.intent
	if isNewIntent && (o.params.enforces(sameIntent) || o.pendingSince == 0) {
		o.pendingSince = o.now
		o.intentSeenAt = o.now
	}
	if v.Override != "" {
		o.pendingSince = min(o.pendingSince, o.now-v.Stood)
	}
	o.intent = v.Override
	if v.Nonce != o.recordNonce {
		o.recordNonce = v.Nonce
		o.recordSeenAt = o.now
		o.lastSignOfLife = o.now
	}
}

// run declares, cancels or executes an override, as appropriate. A node that has
// drained only cancels, and only if the view is full. The waiting nodes then keep declaring
// intents, which would block its leave.
func (o *overrider) run(hasDrained bool) {
	if o.lease.leasing {
		o.attempts = 0
	}
	cancels := o.intent != "" && o.joiners.full() && o.lease.canRecover() && !o.unopposed()
	abstains := hasDrained && !cancels
	switch {
	case o.view != nil && o.lease.canRecover() && o.intent == "":
		o.lastRecoverable = o.now
	case o.store.busy() || o.store.stale || abstains || o.now-o.store.lastContact > o.params.Lease: // write nothing for now
	case o.unopposed():
		if v := o.store.stored; o.view == nil {
			o.warn("the processes of all %d members of epoch %d have exited; taking over", len(v.Members), v.Epoch)
		}
		o.force("its process exited")
	case o.intent == "":
		o.declare()
	case o.lease.canRecover():
		o.cancel()
	default:
		o.execute()
	}
}

// cancel cancels the pending intent if this node is a monitor. Other members can neither
// change the view nor confirm it for the monitors, so the cluster needs the override if no
// monitor can reach the store.
func (o *overrider) cancel() {
	if o.peers.isMonitor {
		o.store.write(o.view.amended(o.store.nonce(), func(v *View) { v.Override, v.Stood = "", 0 }))
	}
}

// unopposed reports whether an override can skip waiting for view confirmations to
// expire. Every member that would be dropped must have exited, and so must a majority of
// the voters, so that no lease can be granted in this view. The view must be sealed, and
// the store must be settled, which gives other members time to restore any lost writes.
func (o *overrider) unopposed() bool {
	v := o.store.stored
	if v == nil || len(o.peers.exits.ids) == 0 || !o.store.settled(o.now) {
		return false
	}
	alive := func(id string) bool { return !o.peers.exits.ids[id] }
	if o.view == nil {
		return !slices.ContainsFunc(v.Members, func(m Member) bool { return alive(m.ID) }) || !o.params.enforces(allExited)
	}
	if !o.lease.undisputed() || !o.lease.Sealed() {
		return false
	}
	dropsLiveMember := slices.ContainsFunc(o.peers.others, func(p *peer) bool { return alive(p.ID) && !o.peers.responsive(p) })
	liveVoters := len(slices.DeleteFunc(v.Voters(), func(id string) bool { return !alive(id) }))
	return (!dropsLiveMember || !o.params.enforces(allExited)) && liveVoters < Quorum(len(v.Voters()))
}

// declare writes an intent once normal recovery has been impossible for long enough.
func (o *overrider) declare() {
	recoveryTimeout := o.params.recoveryTimeout() << min(o.attempts, 4)
	v := o.store.stored
	if o.view == nil {
		if v == nil || !o.stopsWaiting(v, recoveryTimeout) {
			return
		}
	} else {
		stuckFor := o.now - max(o.lease.lastLeased, o.lastRecoverable)
		if o.lease.leased() || stuckFor < recoveryTimeout+o.peers.staggerDelay() || o.store.garbled {
			return
		}
		if v == nil || v.Epoch < o.view.Epoch {
			v = o.view // the store lost the view, so restore it along with the intent
		}
		o.warn("no quorum of voters %v in epoch %d for %v; overriding in %v",
			v.Voters(), v.Epoch, (o.now - o.lease.lastLeased).Round(time.Second), o.params.Stale().Round(time.Second))
	}
	o.attempts++
	o.ownIntent = o.store.nonce()
	o.store.write(v.amended(o.ownIntent, func(v *View) { v.Override, v.Stood = o.ownIntent, 0 }))
}

// stopsWaiting reports whether a joiner has waited long enough for the members of v to admit
// it, and if so logs why. Members that respond get twice the timeout, but no more, because they
// cannot admit anyone without the store. Time in which the joiner could not read the store
// either does not count against them.
func (o *overrider) stopsWaiting(v *View, timeout time.Duration) bool {
	wait := o.params.Stale().Round(time.Second)
	switch {
	case o.now-o.lastSignOfLife >= timeout:
		o.warn("no member of epoch %d is responding; taking over in %v unless one responds; "+
			"if they are running but cannot reach the view store, restart them once this node is ready", v.Epoch, wait)
	case o.now-max(o.recordSeenAt, o.store.observedSince) >= 2*timeout:
		o.warn("no member of epoch %d has admitted this node, although some respond; they probably cannot reach the view store; "+
			"taking over in %v unless one reaches it; check their credentials, and restart them once this node is ready", v.Epoch, wait)
	default:
		return false
	}
	return true
}

// execute executes the override once the intent has been pending for long enough.
func (o *overrider) execute() {
	v := o.store.stored
	if v == nil || v.Override == "" || v.Override != o.intent {
		return
	}
	if left := o.remainingWait(); left > 0 {
		o.reportProgress(left)
		o.saveIntentAge()
		return
	}
	o.force("a majority of the voters was lost")
}

// remainingWait returns how much longer the intent must remain pending. Time observed by other
// nodes counts, but this node must observe the final part itself. A restored backup may
// contain an intent that was canceled long ago, and the members need time to cancel it
// again. A joiner waits slightly longer for another node's intent than for its own.
func (o *overrider) remainingWait() time.Duration {
	wait := o.params.Stale()
	if !o.params.enforces(overrideWait) {
		wait = 0
	}
	end := max(o.pendingSince+wait, o.intentSeenAt+min(wait, o.params.recoveryTimeout()))
	if o.view != nil {
		end += o.peers.staggerDelay()
	} else if o.intent != o.ownIntent {
		end += o.params.Lease
	}
	return end - o.now
}

// saveIntentAge periodically stores how long the intent has been pending, so that a restarted
// process can resume the wait.
func (o *overrider) saveIntentAge() {
	v := o.store.stored
	if stood := o.now - o.pendingSince; stood-v.Stood >= o.params.recoveryTimeout() {
		o.store.write(v.amended(o.store.nonce(), func(v *View) { v.Stood = stood }))
	}
}

// force writes a view of the survivors, and records reason for the members that it drops.
func (o *overrider) force(reason string) {
	v := o.store.stored
	next := v.next(o.survivors(v), o.store.nonce(), o.millis())
	if o.view != nil {
		next.Epoch = max(next.Epoch, o.view.Epoch+1)
	}
	next.Forced, next.Previous = true, nil
	var gone []string
	for i := range v.Members {
		if id := v.Members[i].ID; !next.Has(id) {
			gone = append(gone, id)
		}
	}
	next.Why = whyEach(gone, reason)
	o.store.write(next)
}

// survivors returns this node, the responsive members and the admissible joiners.
func (o *overrider) survivors(v *View) []Member {
	if o.view == nil {
		return []Member{o.config.Self}
	}
	var gone []string
	for i := range v.Members {
		id := v.Members[i].ID
		if p := o.peers.byID[id]; id != o.self && (p == nil || !o.peers.responsive(p)) {
			gone = append(gone, id)
		}
	}
	return o.joiners.appendTo(v.without(gone...))
}

// reportProgress periodically reports the remaining override wait.
func (o *overrider) reportProgress(left time.Duration) {
	if o.now-o.reportedAt >= 10*time.Second {
		o.reportedAt = o.now
		o.warn("an override of epoch %d is pending; taking over in %v", o.store.stored.Epoch, left.Round(time.Second))
	}
}
