package grains

// PlacementKey is the context key under which a Locator passes a [Placement] to Host.Activate.
type PlacementKey struct{}

// A Placement returns an error unless the identity that is being activated still belongs on this member.
type Placement func() error
