//go:build !unix

package pgserver

import (
	"context"
	"errors"
)

// Freeze returns an error, because this system cannot suspend a process.
func (s *Server) Freeze(context.Context) (thaw func(), err error) { return nil, errors.ErrUnsupported }
