package grains

import "context"

// PrincipalHeader holds the principal of a call. It is part of the wire protocol.
const PrincipalHeader = "protocluster-principal"

// PrincipalKey is the context key for a [Principal].
type PrincipalKey struct{}

// A Principal is the authenticated caller on whose behalf a context's calls are made.
type Principal struct {
	Name      string
	Inherited bool // it came with the message that is being handled
}

// PrincipalOf returns the principal of ctx, or the zero Principal.
func PrincipalOf(ctx context.Context) Principal {
	p, _ := ctx.Value(PrincipalKey{}).(Principal)
	return p
}
