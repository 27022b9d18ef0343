// Package todo provides the error that a stub returns until the learner implements it.
// The exercise tests, the workshop command and the assembled lookup all recognize this
// error.
package todo

import (
	"errors"
	"fmt"
)

// UnwrittenError reports that an exercise is still a stub.
type UnwrittenError struct {
	Exercise string // "4.1"
}

func (e *UnwrittenError) Error() string {
	return fmt.Sprintf("exercise %s is not implemented yet; run \"go "+
		"tool workshop test %s\" to see what it needs", e.Exercise, e.Exercise)
}

// Error returns an [*UnwrittenError] for the given exercise.
func Error(exercise string) error { return &UnwrittenError{Exercise: exercise} }

// Is reports whether err came from a stub.
func Is(err error) bool {
	_, unwritten := errors.AsType[*UnwrittenError](err)
	return unwritten
}
