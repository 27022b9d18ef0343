package sealedview

import "slices"

// restorer handles a record that the node cannot install: one that is missing or corrupt,
// belongs to another cluster or to a fork, or does not list a joining node. It creates or
// restores the record when that is safe.
type restorer struct {
	*env
	store *storeClient
	lease *leaseHolder

	overwritten *View // the record of another cluster that this node last tried to overwrite, or nil
}

// onRecordLost handles a store whose record is missing, is corrupt or belongs to another cluster.
// why is nil if the record is missing. It reports whether another cluster's view evicts
// the node.
func (rs *restorer) onRecordLost(why error) bool {
	switch {
	case rs.view == nil && why != nil:
		rs.warn("cannot join: %v; repair the record, or delete it to create a new cluster", why)
	case rs.view == nil && !rs.store.busy():
		rs.createCluster()
	case rs.view == nil: // wait for the store operation in flight
	case rs.mayRestore():
		rs.restore(why)
	case rs.store.stored != nil: // another cluster has replaced this one
		rs.warn("the store no longer holds this cluster: %v; joining the new cluster", why)
		return true
	case why != nil:
		rs.warn("the store has lost the view of epoch %d: %v; this member cannot serve until the record is repaired or deleted",
			rs.view.Epoch, why)
	default:
		rs.warn("the store has lost the view of epoch %d; this member cannot serve", rs.view.Epoch)
	}
	return false
}

// createCluster writes the first view of a new cluster.
func (rs *restorer) createCluster() {
	nonce := rs.store.nonce()
	rs.store.write(&View{
		Cluster: rs.config.Cluster, Stamp: Stamp{max(1, rs.millis()), nonce}, Nonce: nonce,
		Mode: Council, Members: []Member{rs.config.Self},
	})
}

// onNotListed handles a stored view that does not list this joining node, and reports whether
// the view evicts it.
func (rs *restorer) onNotListed(v *View) bool {
	switch {
	case slices.Contains(v.Previous, rs.self):
		return true // it was admitted and removed unnoticed, and its vote may be needed to seal v
	case len(v.Members) == 0 && !rs.store.busy(): // every member has left
		rs.store.write(v.next([]Member{rs.config.Self}, rs.store.nonce(), rs.millis()))
	}
	return false
}

// onDiverged handles a stored view that does not descend from the installed one. The store
// was rolled back, for example to a backup, and may have advanced from there. It
// reports whether v evicts the node.
func (rs *restorer) onDiverged(v *View) bool {
	switch {
	case rs.mayRestore():
		rs.restore(nil)
	case !v.Has(rs.self) && (v.Epoch > rs.view.Epoch || rs.overtaken(v)):
		return true
	default:
		rs.warn("the store was rolled back to epoch %d, possibly from a backup; this member, at epoch %d, cannot serve",
			v.Epoch, rs.view.Epoch)
	}
	return false
}

// overtaken reports whether v is on a fork that has been in the store for so long that no
// lease in the installed view can be valid. The fork must branch at or after the
// installed view's predecessor. Its epoch may be lower, because its author never saw the
// installed view.
func (rs *restorer) overtaken(v *View) bool {
	return rs.store.settled(rs.now) && v.Before.Epoch >= rs.view.Before.Epoch
}

// mayRestore reports whether this node may write its view back to the store. That is safe
// if it has a lease, because no fork can then be sealed and serve. It overwrites another
// cluster's record only once, so that two clusters do not fight over one key.
func (rs *restorer) mayRestore() bool {
	if rs.params.enforces(leasedRestore) && !rs.lease.leased() {
		return false
	}
	v := rs.store.stored
	if v == nil || v.Cluster == rs.view.Cluster || rs.overwritten == nil {
		return true
	}
	writeFailed := v.Nonce == rs.overwritten.Nonce
	return writeFailed || v.Cluster != rs.overwritten.Cluster
}

// restore writes the installed view back to the store under a new epoch.
func (rs *restorer) restore(why error) {
	if rs.store.busy() {
		return
	}
	epoch := rs.millis()
	if v := rs.store.stored; v != nil {
		epoch = max(epoch, v.Epoch+1)
		if v.Cluster != rs.view.Cluster {
			rs.overwritten = v
		}
	}
	if why == nil {
		rs.warn("the store has lost the view of epoch %d; restoring it", rs.view.Epoch)
	} else {
		rs.warn("the store has lost the view of epoch %d: %v; restoring it", rs.view.Epoch, why)
	}
	rs.store.write(rs.view.next(rs.view.Members, rs.store.nonce(), epoch))
}
