package directory

import (
	"context"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/internal/activation"
)

// A BouncedError tells the caller of a direct request that the owner has returned it unhandled, so that a lookup must follow.
//
// Suppose that the request was bounced because its actor was slow to start, and that the start fails before the lookup arrives. The
// lookup should get the error of that start, instead of starting the actor again. The error therefore records since when the caller
// has been waiting, and the lookup carries that back to the owner in its context.
type BouncedError struct {
	by           string                // the address of the member that has bounced the request
	waitingSince activation.FailureSeq // a moment in the sequence of that member's failed starts; 0 if unknown
}

func (*BouncedError) Error() string { return activation.ErrBounced.Error() }

// AddTo returns the context for the lookup that follows the bounce. That is ctx itself if e does not say since when the caller has waited.
func (e *BouncedError) AddTo(ctx context.Context) context.Context {
	if e.waitingSince == 0 {
		return ctx
	}
	return context.WithValue(ctx, bouncedKey{}, e)
}

type bouncedKey struct{}

// bouncedFrom returns the bounce that the lookup of ctx follows, or nil.
func bouncedFrom(ctx context.Context) *BouncedError {
	e, _ := ctx.Value(bouncedKey{}).(*BouncedError)
	return e
}

// WaitingSince returns the moment at which the caller of ctx began to wait for an activation on this node. That is now, unless this node
// has bounced its direct request.
func (d *Directory) WaitingSince(ctx context.Context) activation.FailureSeq {
	if bounced := bouncedFrom(ctx); bounced != nil && bounced.by == d.System.Address() {
		return bounced.waitingSince
	}
	return d.Table.Failures.Seq()
}
