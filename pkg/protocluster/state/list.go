package state

import "context"

// A Lister is a [Store] that can list the identities of a kind.
type Lister interface {
	// Identities returns up to limit identities of kind that have state or events, begin with prefix
	// and are greater than after. They are in byte order.
	Identities(ctx context.Context, kind, prefix, after string, limit int) ([]string, error)
}
