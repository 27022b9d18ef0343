package grains

// PrincipalHeader holds the principal of a call. It is part of the wire protocol.
const PrincipalHeader = "protocluster-principal"

// PrincipalKey is the context key for the name of the authenticated caller. Its value is "" for a caller
// that was admitted as anonymous, and nil if no principal has been set.
type PrincipalKey struct{}
