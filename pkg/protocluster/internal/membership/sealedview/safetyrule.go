package sealedview

// safetyRule is a set of safety rules. Tests disable them one at a time to check that the
// simulator detects the resulting violations. Production code cannot disable them.
type safetyRule uint32

const (
	leaseWait     safetyRule = 1 << iota // R1: grants must expire before a member is removed
	exclusion                            // R1: a voter grants nothing to a member that it has excluded
	sameView                             // a grant is valid in only one view
	majority                             // a lease needs a majority of the voters
	leaseCheck                           // serving requires a lease
	barriers                             // activation requires barriers
	allBarriers                          // barriers are needed from all earlier owners, not just the last
	oldLeases                            // R2, R3: leases from earlier views must have expired
	sealing                              // a lease requires a sealed view
	overrideWait                         // an override waits for T_store
	freshness                            // serving requires a recent view confirmation
	overrideHides                        // a record with a pending override does not confirm the view
	noForks                              // a view must descend from the installed one
	settling                             // the store is trusted only after Params.Settle
	fromSending                          // a lease is measured from when it was requested
	keptPromises                         // a voter honors its grants across view changes
	leasedRestore                        // only a member with a lease may restore its view
	sameIntent                           // a canceled override does not count toward the next
	allExited                            // an override skips its wait only if all dropped members have exited
)

// enforces reports whether a rule is enabled.
func (p *Params) enforces(rule safetyRule) bool { return p.without&rule == 0 }
