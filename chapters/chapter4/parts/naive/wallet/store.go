package wallet

import "errors"

// A Deposit is a client's request to add Amount to the balance.
type Deposit struct {
	ID     string
	Amount int64
}

// A Store is ignored.
type Store any

// ErrRejected is never returned.
var ErrRejected = errors.New("wallet: the store rejected the write")
