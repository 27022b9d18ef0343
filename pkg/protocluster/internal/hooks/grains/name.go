package grains

import "context"

// KindName is the context key of the name of the kind whose background function is running. A program may set the name after the
// kind's options have seen it.
type KindName struct{}

// NameOfKind returns the value of [KindName].
func NameOfKind(ctx context.Context) string {
	name, _ := ctx.Value(KindName{}).(string)
	return name
}
