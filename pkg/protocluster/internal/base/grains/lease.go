package grains

// A Lease is an actor.Guard whose refusal may be brief, because every new view interrupts a member's lease for a round trip.
type Lease interface {
	// Unexpired reports whether the lease is valid or only interrupted. An actor that has been refused is resumed when the lease
	// is valid again, and also when this becomes false.
	Unexpired() bool
}
