package grains

import (
	"context"
	"errors"
	"log/slog"
)

// The errors of indexes, which package state exports and the gateway converts to status codes.
var (
	ErrDuplicate     = errors.New("another identity has the same key in a unique index")
	ErrIndexNotReady = errors.New("the index is not ready")
	ErrInvalidPaging = errors.New("invalid paging")
)

// A Preparer is the value of [StateKey]. It has work to do before its kind serves requests.
type Preparer interface {
	Prepare(ctx context.Context, log *slog.Logger) error
}

// A NameChecker is the value of [StateKey]. Its options depend on the name of its kind, which can change after
// they have been applied.
type NameChecker interface {
	CheckName(kind string) error
}
