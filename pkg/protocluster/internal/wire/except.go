package wire

import "errors"

// Except returns an error that matches everything that err matches, except hidden. That holds only on this node: another node
// receives all of err's causes.
func Except(err, hidden error) error { return &exceptError{err, hidden} }

type exceptError struct {
	error

	hidden error
}

func (e *exceptError) Is(target error) bool { return target != e.hidden && errors.Is(e.error, target) }

func (e *exceptError) As(target any) bool { return errors.As(e.error, target) }
