package model

import "iter"

// Mutation disables one of the protocol's safety rules. The explorer must find a
// violation for each, which shows that the search is not vacuous.
type Mutation uint8

// The mutations. String and Removes describe each one.
const (
	None Mutation = iota

	// Leases.
	QuorumMinusOne
	NoLeaseCheck
	CrossEpochGrants
	ExclusionIgnored
	AnyMemberGrants
	PromisesForgotten
	VoterRestarts
	CarriedTooLong

	// Removal and other view changes.
	NoWait
	WaitTooShort
	MinorityExcludes
	NoR2
	R2WithoutWait
	NoR3
	JoinUnclosed
	BlindWrite
	EpochsGoBack
	NamesReused

	// Handoff.
	NoBarrier
	BarrierPrevious
	BarrierHolding
	BarrierEarly
	BarrierNewer
	PruneHolding
	PruneMajority
	PruneJoiner
	PruneTooFar
	PruneNewer

	// Leaving.
	LeaveHolding
	LeaveUninstalled
	LeavingOwns
	LeavingUnasked

	// Overrides.
	OverrideNoWait
	OverrideNoFreshness
	OverrideFreshened
	OverrideCancelIgnored
	OverrideTimerKept
	OverrideTimerCarried

	// Proof of process exit.
	EndedFrozen
	EndedElsewhere
	EndedBefore
	EndedEarly
	EndedOne

	mutations // the number of mutations
)

// Mutations yields every mutation in order.
func Mutations() iter.Seq[Mutation] {
	return func(yield func(Mutation) bool) {
		for m := None + 1; m < mutations; m++ {
			if !yield(m) {
				return
			}
		}
	}
}

// String returns the name used by the explorer's -mutation flag.
func (m Mutation) String() string { return m.text()[0] }

// Removes describes the disabled rule in one line.
func (m Mutation) Removes() string { return m.text()[1] }

func (m Mutation) text() [2]string {
	return [mutations][2]string{
		None: {"none", "nothing"},

		QuorumMinusOne:    {"quorum-minus-one", "the quorum: one voter fewer suffices for leases and removals"},
		NoLeaseCheck:      {"no-lease-check", "the lease check: an activation serves without a lease"},
		CrossEpochGrants:  {"cross-epoch-grants", "the epoch check: a voter grants leases to members of any view"},
		ExclusionIgnored:  {"exclusion-ignored", "exclusion: a voter keeps granting leases to an excluded member"},
		AnyMemberGrants:   {"any-member-grants", "the fixed voting set: any member's grant counts toward the quorum"},
		PromisesForgotten: {"promises-forgotten", "grants across epochs: a voter forgets its grants when it installs a view"},
		VoterRestarts:     {"grantor-restarts", "unique incarnations: a voter restarts under the same ID and loses its state"},
		CarriedTooLong:    {"carried-too-long", "the end of a carried lease: each view gives an activation a whole lease"},

		NoWait:           {"no-wait", "R1's wait: a member is removed before its grants expire"},
		WaitTooShort:     {"wait-too-short", "the drift bound: the wait is one tick shorter than the lease, as if drift exceeded rho"},
		MinorityExcludes: {"minority-excludes", "R1's majority: one voter fewer suffices for a removal"},
		NoR2:             {"no-r2", "R2: a member is removed although the previous view is not closed"},
		R2WithoutWait:    {"r2-without-wait", "R2's wait: a member is removed before the previous view's grants expire"},
		NoR3:             {"no-r3", "R3: a member is removed as soon as the view is written"},
		JoinUnclosed:     {"join-unclosed", "the closed-view requirement: joins and leaves proceed while the previous view is open"},
		BlindWrite:       {"blind-write", "R4's compare-and-swap: a change based on the previous view overwrites the newest"},
		EpochsGoBack:     {"epochs-go-back", "monotonic epochs: a node installs an older view that arrives late"},
		NamesReused:      {"names-reused", "unique IDs: a removed member is readmitted under the same ID with its activation"},

		NoBarrier:       {"no-barrier", "the barrier: a new owner activates immediately"},
		BarrierPrevious: {"barrier-previous-only", "the history: only the previous owner's barrier is required"},
		BarrierHolding: {"barrier-while-holding", "release before barrier: a member sends its barrier while it still " +
			"holds the identity"},
		BarrierEarly: {"barrier-before-install", "install before barrier: a member sends its barrier for a view " +
			"that it has not installed"},
		BarrierNewer:  {"barrier-of-newer-view", "the barrier's epoch: a barrier for a newer view counts for the installed one"},
		PruneHolding:  {"prune-while-holding", "safe pruning: a view is complete once all have installed it, even without releasing"},
		PruneMajority: {"prune-majority", "safe pruning: a view is complete once a majority has sent barriers"},
		PruneJoiner:   {"prune-without-joiner", "safe pruning: a view is complete without a joiner that has not installed it"},
		PruneNewer:    {"prune-by-newer-view", "safe pruning: barriers for a newer view complete an older one"},
		PruneTooFar:   {"prune-too-far", "safe pruning: the owner in the complete view is forgotten too"},

		LeaveHolding:     {"leave-while-holding", "draining: a leaving member is removed while it holds the identity"},
		LeaveUninstalled: {"leave-uninstalled", "draining in the right view: a member counts as drained before it knows it is leaving"},
		LeavingOwns:      {"leaving-owns", "early handoff: a leaving member keeps owning identities until it is removed"},
		LeavingUnasked:   {"leaving-unasked", "the leaving member's barrier: new owners do not wait for it"},

		OverrideNoWait: {"override-no-wait", "the override's wait for T_store"},
		OverrideNoFreshness: {"override-no-freshness", "confirmation expiry: a member keeps serving without a recent " +
			"view confirmation"},
		OverrideFreshened:     {"override-freshened", "the intent's effect: reads confirm the view despite a pending override"},
		OverrideCancelIgnored: {"override-cancel-ignored", "cancellation: an override proceeds after it has been canceled"},
		OverrideTimerKept:     {"override-timer-kept", "the timer reset: a new override counts the time of a canceled one"},
		OverrideTimerCarried:  {"override-timer-carried", "the timer's scope: an override counts the time of one in the previous view"},

		EndedFrozen: {"ended-frozen", "proof of exit: a paused or unresponsive process counts as exited"},
		EndedElsewhere: {"ended-elsewhere", "the proof's locality: a process in another namespace or on another " +
			"machine counts as exited"},
		EndedBefore: {"ended-before", "the start time check: an exit also counts for a later process with the same PID"},
		EndedEarly:  {"ended-early", "waiting for the exit: a parent reports its child while the child is still running"},
		EndedOne:    {"ended-one", "proof for all: an override skips its wait if just one dropped member has exited"},
	}[m]
}
