package wallet

import (
	"context"
	"errors"
)

// A Deposit is a client's request to add Amount, which is zero or more, to the balance. Each
// deposit has its own ID. The client sends the same Deposit again until it is acknowledged.
type Deposit struct {
	ID     string
	Amount int64
}

// A Store is a database that holds one [State]. All members share it, and it survives their crashes.
type Store interface {
	// Load returns the stored state, or the zero State if nothing has been saved.
	Load(ctx context.Context) (State, error)
	// Save replaces the stored state with next if [Accept] allows it, and otherwise returns
	// [ErrRejected]. After any other error, the write may or may not have been applied.
	Save(ctx context.Context, next State) error
}

// ErrRejected is returned by Save if [Accept] returns false.
var ErrRejected = errors.New("wallet: the store rejected the write")
