package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// An errorKey identifies an error across nodes, by its type and its text. errors.Is compares the addresses of sentinels, but an
// address means nothing to another process, and an error from errors.New has nothing else to identify it.
type errorKey struct{ typeName, text string }

func keyOf(err error) errorKey {
	t := reflect.TypeOf(err)
	if t == reflect.TypeOf(context.DeadlineExceeded) {
		// The type is unexported, so another version of Go may rename it.
		return errorKey{"context.deadlineExceededError", err.Error()}
	}
	return errorKey{cmp.Or(plainTypes[t], stablejson.TypeString(t)), err.Error()}
}

// plainTypes fixes the names of the types that errors.New and fmt.Errorf return, which another version of Go may change.
//
//nolint:gochecknoglobals // read-only table
var plainTypes = map[reflect.Type]string{
	reflect.TypeOf(errors.New("")):                     "*errors.errorString",
	reflect.TypeOf(fmt.Errorf("%w", io.EOF)):           "*fmt.wrapError",
	reflect.TypeOf(fmt.Errorf("%w%w", io.EOF, io.EOF)): "*fmt.wrapErrors",
}

// isPlainError reports whether err was created by errors.New or fmt.Errorf, and so consists only
// of its text and the errors it wraps.
func isPlainError(err error) bool { return plainTypes[reflect.TypeOf(err)] != "" }

// sentinels holds the errors that were passed to remote.WithTypes. When the key of one arrives, it is decoded as that very value.
type sentinels map[errorKey]error

// add registers err so that errors.Is matches it across nodes. It fails if a
// different error has the same type and text.
func (s sentinels) add(err error) (conflict error) {
	defer func() {
		_ = recover() // a value passed only for its type may panic in Error
	}()
	key := keyOf(err)
	known := s[key]
	switch {
	case !reflect.ValueOf(err).Comparable(): // errors.Is cannot match it
	case known == nil:
		s[key] = err
	case known != err && isPlainError(err): //nolint:errorlint // compares identity
		return fmt.Errorf("remote: WithTypes got two errors with the text %q; change one of them", key.text)
	}
	return nil
}

// keyFor returns the key of err if that is enough for another node to identify it, because err is plain or is a registered sentinel.
func (s sentinels) keyFor(err error) (key errorKey, ok bool) {
	if isPlainError(err) {
		return keyOf(err), true
	}
	if reflect.ValueOf(err).Comparable() {
		for key, known := range s {
			if known == err { //nolint:errorlint // compares identity
				return key, true
			}
		}
	}
	return key, false
}

// A remotePlainError is an error from another node that has arrived as a key, and that this node has not registered. It matches any
// local error from errors.New or fmt.Errorf with the same key. It can also stand for an *actor.CycleError.
type remotePlainError struct{ errorKey }

func (e remotePlainError) Error() string { return e.text }

// Is reports whether target has the same key as e. It never matches a class, such as actor.ErrStopped, because those say what has
// happened to the request, and only the failure's code may decide that.
func (e remotePlainError) Is(target error) bool {
	return isPlainError(target) && !isClass(target) && keyOf(target) == e.errorKey
}

// As rebuilds an *actor.CycleError. It is not part of the error's tree, so that only the failure's code determines the outcome.
func (e remotePlainError) As(target any) bool {
	cycle, ok := target.(**actor.CycleError)
	if !ok || e.typeName != cycleType {
		return false
	}
	*cycle = &actor.CycleError{Actors: strings.Split(e.text, cycleSeparator)}
	return true
}

// An *actor.CycleError, which reports a deadlock, is sent as a key whose text lists the actors.
const (
	cycleType      = "actor.cycle"
	cycleSeparator = "\xff" // never occurs in UTF-8
)
