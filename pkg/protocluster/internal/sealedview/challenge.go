package sealedview

// Challenged returns v with an override intent, which a node outside the cluster can write to learn whether the cluster is running.
// A monitor that has a quorum cancels the intent, and any other node that is waiting to take over records the intent's age, so
// the stored view changes within seconds unless no node of the cluster can reach the store. The intent is harmless, because
// safety does not depend on when one is written.
func (v *View) Challenged(nonce string) *View {
	return v.amended(nonce, func(v *View) { v.Override, v.Stood = nonce, 0 })
}
