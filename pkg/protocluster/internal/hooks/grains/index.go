package grains

import "errors"

// The errors of indexes, which package state exports and the gateway converts to status codes.
var (
	ErrDuplicate     = errors.New("another identity has the same key in a unique index")
	ErrIndexNotReady = errors.New("the index is not ready")
	ErrInvalidPaging = errors.New("invalid paging")
)

// MaxMapKeyBytes limits a key of a state.Map. It leaves room for a kind, an identity and a field's name in an entry of a PostgreSQL index.
const MaxMapKeyBytes = 1000

// ErrInvalidMapKey is part of the error of a save that is refused because of a key of a state.Map. The gateway explains it.
var ErrInvalidMapKey = errors.New("invalid key of a state.Map")
