package sealedview

import "time"

// overrideState is a node's override state. An override recovers from losing a majority of the
// voters at once, which makes normal removal impossible, or from losing every member. A
// survivor writes an intent to the store, waits until every view confirmation must have
// expired, and then forces a new view. A member that still has a quorum cancels the
// intent.
type overrideState struct {
	intent           string        // the pending intent, or ""
	pendingSince     time.Duration // pending at least since this time, including time that other nodes observed
	met              time.Duration // when this node first saw the intent
	lastRecoverable  time.Duration // when canRecover was last true
	recoverableSince time.Duration // when canRecover last became true
	since            time.Duration // for a joiner, the last sign of a live member
	nonce            string        // the nonce of the last record seen
	attempts         int           // intents declared without success, for backoff
	reported         time.Duration // when progress was last reported
	own              string        // the last intent that this node declared
	overwritten      string        // the ID of another cluster whose record this node overwrote
}

// observe records the pending intent, if any. An intent that is canceled and declared
// again counts as a new one.
func (n *Node) observe(v *View) {
	c := &n.overrideState
	if v.Override != "" && v.Override != c.intent && (n.p.keeps(sameIntent) || c.pendingSince == 0) {
		c.pendingSince, c.met = n.now, n.now
	}
	if v.Override != "" {
		c.pendingSince = min(c.pendingSince, n.now-v.Stood)
	}
	c.intent = v.Override
	if v.Nonce != c.nonce {
		c.nonce, c.since = v.Nonce, n.now
	}
}

// override declares, cancels or executes an override, as appropriate.
func (n *Node) override() {
	switch {
	case n.view != nil && n.canRecover() && n.overrideState.intent == "":
		n.overrideState.lastRecoverable = n.now
	case n.evicted || n.busy() || n.record.stale || n.leave == drained || n.now-n.record.contact > n.p.Lease:
	case n.unopposed():
		if v := n.record.view; n.view == nil {
			n.warn("the processes of all %d members of epoch %d have exited; taking over", len(v.Members), v.Epoch)
		}
		n.force("its process exited")
	case n.overrideState.intent == "":
		n.declare()
	case n.canRecover():
		n.write(n.view.amended(n.nonce(), func(v *View) { v.Override, v.Stood = "", 0 }))
	default:
		n.executeOverride()
	}
}

// canRecover reports whether the cluster can recover without an override: the store holds
// the installed view, the view is sealed, and a majority of its voters is responsive.
// Voters on an older view do not count, because they may be unable to follow. While
// this holds, the member cancels other nodes' intents, which is always safe.
func (n *Node) canRecover() bool {
	return n.view != nil && n.undisputed() && n.lease.Sealed() && n.quorumSatisfies(func(p *peer) bool { return !p.behind })
}

// declare writes an intent once normal recovery has been impossible for long enough.
func (n *Node) declare() {
	recoveryTimeout := n.p.recoveryTimeout() << min(n.overrideState.attempts, 4)
	v := n.record.view
	if n.view == nil {
		if v == nil || n.now-n.overrideState.since < recoveryTimeout {
			return
		}
		n.warn("no member of epoch %d is responding; taking over in %v unless one responds", v.Epoch, n.p.Stale().Round(time.Second))
	} else {
		if n.leased() || n.now-max(n.served, n.overrideState.lastRecoverable) < recoveryTimeout+n.staggerDelay() || n.record.garbled {
			return
		}
		if v == nil || v.Epoch < n.view.Epoch {
			v = n.view // the store lost the view, so restore it along with the intent
		}
		n.warn("no quorum of voters %v in epoch %d for %v; overriding in %v",
			v.Voters(), v.Epoch, (n.now - n.served).Round(time.Second), n.p.Stale().Round(time.Second))
	}
	n.overrideState.attempts++
	nonce := n.nonce()
	n.overrideState.own = nonce
	n.write(v.amended(nonce, func(v *View) { v.Override, v.Stood = nonce, 0 }))
}

// executeOverride executes the override once the intent has been pending for long enough.
func (n *Node) executeOverride() {
	v := n.record.view
	if v == nil || v.Override == "" || v.Override != n.overrideState.intent {
		return
	}
	if left := n.left(); left > 0 {
		n.progress(left)
		n.saveIntentAge()
		return
	}
	n.force("a majority of the voters was lost")
}

// left returns how much longer the intent must remain pending. Time observed by other
// nodes counts, but this node must observe the final part itself. A restored backup may
// contain an intent that was canceled long ago, and the members need time to cancel it
// again. A joiner waits slightly longer for another node's intent than for its own.
func (n *Node) left() time.Duration {
	wait := n.p.Stale()
	if !n.p.keeps(overrideWait) {
		wait = 0
	}
	end := max(n.overrideState.pendingSince+wait, n.overrideState.met+min(wait, n.p.recoveryTimeout()))
	if n.view != nil {
		end += n.staggerDelay()
	} else if n.overrideState.intent != n.overrideState.own {
		end += n.p.Lease
	}
	return end - n.now
}

// saveIntentAge periodically stores how long the intent has been pending, so that a restarted
// process can resume the wait.
func (n *Node) saveIntentAge() {
	v := n.record.view
	if stood := n.now - n.overrideState.pendingSince; stood-v.Stood >= n.p.recoveryTimeout() {
		n.write(v.amended(n.nonce(), func(v *View) { v.Stood = stood }))
	}
}

// Takeover returns how much longer this joining node must wait before it can override
// unresponsive members, or 0 if it is not waiting for an override.
func (n *Node) Takeover(now time.Duration) time.Duration {
	if n.view != nil || n.evicted || n.overrideState.intent == "" {
		return 0
	}
	return max(n.left()-(now-n.now), 1)
}

// force writes a view of the survivors, and records reason for the members that it drops.
func (n *Node) force(reason string) {
	v := n.record.view
	next := v.next(n.survivors(v), n.nonce(), n.millis())
	if n.view != nil {
		next.Epoch = max(next.Epoch, n.view.Epoch+1)
	}
	next.Forced, next.Previous = true, nil
	var gone []string
	for i := range v.Members {
		if id := v.Members[i].ID; !next.Has(id) {
			gone = append(gone, id)
		}
	}
	next.Why = whyEach(gone, reason)
	n.write(next)
}

// survivors returns this node, the responsive members and the admissible joiners.
func (n *Node) survivors(v *View) []Member {
	if n.view == nil {
		return []Member{n.config.Self}
	}
	var gone []string
	for i := range v.Members {
		id := v.Members[i].ID
		if p := n.peers[id]; id != n.config.Self.ID && (p == nil || n.silent(p) >= n.p.Suspect) {
			gone = append(gone, id)
		}
	}
	return n.withJoiners(v.without(gone...))
}

// progress periodically reports the remaining override wait.
func (n *Node) progress(left time.Duration) {
	if n.now-n.overrideState.reported >= 10*time.Second {
		n.overrideState.reported = n.now
		n.warn("an override of epoch %d is pending; taking over in %v", n.record.view.Epoch, left.Round(time.Second))
	}
}
