package cluster

// logDeparture logs that m is no longer in view, and why. For sealed views, package membership
// logs this instead.
func (n *node) logDeparture(m Member, view *View) {
	about := []any{"id", m.ID, "address", m.Address, "epoch", view.Epoch}
	switch _, restarted := view.At(m.Address); {
	case n.client:
	case m.Status == Leaving:
		n.Logger().Info("cluster: member left", about...)
	case restarted:
		n.Logger().Warn("cluster: member lost because a new member started at its address", about...)
	default:
		n.Logger().Warn("cluster: member lost because it stopped responding", about...)
	}
}
