package membership

import "context"

// Store is one node's handle to a view store. It has the same contract as cluster.Store.
type Store interface {
	// Read returns the record and the join requests as of some time after the call began.
	Read(ctx context.Context) (Record, error)
	// Write replaces the record if its version matches, and returns the new version.
	// Version 0 means that the record must not exist. On a mismatch, Write changes
	// nothing and returns Config.Conflict. If data exceeds a size limit, the error should wrap
	// sealedview.ErrTooLarge. After any other error, the write may have been applied or may
	// still be applied.
	Write(ctx context.Context, data []byte, version uint64) (uint64, error)
	// Wait blocks until the contents may differ from since. It may also return
	// spuriously.
	Wait(ctx context.Context, since Record) error
	// Announce publishes a join request, which remains until Withdraw is called.
	Announce(ctx context.Context, id string, data []byte) error
	// Withdraw removes the join request.
	Withdraw(ctx context.Context) error
}

// Record is the contents of a Store.
type Record struct {
	Data     []byte   // nil if there is no record
	Version  uint64   // 0 if there is no record; changes with every write
	Joiners  [][]byte // the join requests, in no particular order
	Revision uint64   // for Wait; covers the record and the join requests, and may decrease
}
