package membership

import "context"

// ObservedStore is a Store that passes the result of each Read, Write and Announce to Note.
type ObservedStore struct {
	Store

	Observe func(err error) // called concurrently; must not block
}

// Read implements Store.
func (n ObservedStore) Read(ctx context.Context) (Record, error) {
	r, err := n.Store.Read(ctx)
	n.Observe(err)
	return r, err
}

// Write implements Store.
func (n ObservedStore) Write(ctx context.Context, data []byte, version uint64) (uint64, error) {
	version, err := n.Store.Write(ctx, data, version)
	n.Observe(err)
	return version, err
}

// Announce implements Store.
func (n ObservedStore) Announce(ctx context.Context, id string, data []byte) error {
	err := n.Store.Announce(ctx, id, data)
	n.Observe(err)
	return err
}
