package sealedview

// lost handles a store whose record is missing, is corrupt or belongs to another cluster.
// why is nil if the record is missing.
func (n *Node) lost(why error) {
	switch {
	case n.view == nil && why != nil:
		n.warn("cannot join: %v; repair the record, or delete it to create a new cluster", why)
	case n.view == nil && !n.busy():
		n.begin()
	case n.view == nil:
	case n.mayRestore():
		n.restore(why)
	case n.record.view != nil: // another cluster has replaced this one
		n.warn("the store no longer holds this cluster: %v; joining the new cluster", why)
		n.evict(n.record.view)
	case why != nil:
		n.warn("the store has lost the view of epoch %d: %v; this member cannot serve until the record is repaired or deleted",
			n.view.Epoch, why)
	default:
		n.warn("the store has lost the view of epoch %d; this member cannot serve", n.view.Epoch)
	}
}

// begin writes the first view of a new cluster.
func (n *Node) begin() {
	nonce := n.nonce()
	n.write(&View{
		Cluster: n.config.Cluster, Stamp: Stamp{max(1, n.millis()), nonce}, Nonce: nonce,
		Mode: Council, Members: []Member{n.config.Self},
	})
}

// diverged handles a stored view that does not descend from the installed one. The store
// was rolled back, for example to a backup, and may have advanced from there.
func (n *Node) diverged(v *View) {
	switch {
	case n.mayRestore():
		n.restore(nil)
	case !v.Has(n.config.Self.ID) && (v.Epoch > n.view.Epoch || n.overtaken(v)):
		n.evict(v)
	default:
		n.warn("the store was rolled back to epoch %d, possibly from a backup; this member, at epoch %d, cannot serve",
			v.Epoch, n.view.Epoch)
	}
}

// overtaken reports whether v is on a fork that has been in the store for so long that no
// lease in the installed view can be valid. The fork must branch at or after the
// installed view's predecessor. Its epoch may be lower, because its author never saw the
// installed view.
func (n *Node) overtaken(v *View) bool {
	return n.settled(n.now) && v.Before.Epoch >= n.view.Before.Epoch
}

// mayRestore reports whether this node may write its view back to the store. That is safe
// if it has a lease, because no fork can then be sealed and serve. It overwrites another
// cluster's record only once, so that two clusters do not fight over one key.
func (n *Node) mayRestore() bool {
	if n.p.keeps(leasedRestore) && !n.leased() {
		return false
	}
	v := n.record.view
	return v == nil || v.Cluster == n.view.Cluster || n.overrideState.overwritten != v.Cluster
}

// restore writes the installed view back to the store under a new epoch.
func (n *Node) restore(why error) {
	if n.busy() {
		return
	}
	epoch := n.millis()
	if v := n.record.view; v != nil {
		epoch = max(epoch, v.Epoch+1)
		if v.Cluster != n.view.Cluster {
			n.overrideState.overwritten = v.Cluster
		}
	}
	if why == nil {
		n.warn("the store has lost the view of epoch %d; restoring it", n.view.Epoch)
	} else {
		n.warn("the store has lost the view of epoch %d: %v; restoring it", n.view.Epoch, why)
	}
	n.write(n.view.next(n.view.Members, n.nonce(), epoch))
}
