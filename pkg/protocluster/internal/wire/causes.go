package wire

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// Limits on the part of an error tree that is sent with the error's text.
const (
	maxCauses     = 32
	maxCauseBytes = 16 << 10
)

// statusType is the Type of a Cause that holds a gRPC status.
const statusType = "google.rpc.Status"

// An *actor.CycleError travels as a named error whose text lists the actors.
const (
	cycleType      = "actor.cycle"
	cycleSeparator = "\xff" // never occurs in UTF-8
)

// errorKey identifies an error across nodes by its type and text. An error from errors.New
// has no other identity.
type errorKey struct{ typeName, text string }

func keyOf(err error) errorKey {
	t := reflect.TypeOf(err)
	if t == reflect.TypeOf(context.DeadlineExceeded) {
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

// sentinels holds the registered errors, which keep their identity across nodes.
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

// keyFor returns the name by which another node can identify err, if there is one.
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

// packReply is like PackFailure for an error reply. It also encodes the causes that
// errors.Is and errors.AsType can find.
func (t *Types) packReply(err error) *remotepb.Failure {
	failure := PackFailure(err)
	if _, local := errors.AsType[net.Error](err); local {
		failure.Causes = append(failure.Causes, keyCause(keyOf(errNetwork)))
	}
	bytesLeft := maxCauseBytes
	t.eachCause(err, func(c *remotepb.Cause) bool {
		if size := len(c.Type) + len(c.Content) + 8; size <= bytesLeft {
			failure.Causes, bytesLeft = append(failure.Causes, c), bytesLeft-size
		}
		return len(failure.Causes) < maxCauses
	})
	return failure
}

// eachCause calls yield for each error in err's tree that another node can identify,
// until yield returns false.
func (t *Types) eachCause(err error, yield func(*remotepb.Cause) bool) bool {
	if isClass(err) {
		return true // already encoded in the failure's code
	}
	switch e := err.(type) { //nolint:errorlint // walks the tree explicitly
	case *actor.ReplyError:
		return t.eachCause(e.Err, yield)
	case *exceptError:
		return t.eachCause(e.error, yield)
	case *Error:
		return t.eachCause(e.cause, yield)
	case remotePlainError:
		return yield(keyCause(e.errorKey))
	case *actor.CycleError:
		// The receiver can rebuild only the error of a request that was not delivered.
		if e.Is(actor.ErrNotDelivered) && !yield(keyCause(errorKey{cycleType, strings.Join(e.Actors, cycleSeparator)})) {
			return false
		}
	}
	if !t.yieldOwnCause(err, yield) {
		return false
	}
	switch e := err.(type) { //nolint:errorlint // walks the tree explicitly
	case interface{ Unwrap() error }:
		return t.eachCause(e.Unwrap(), yield)
	case interface{ Unwrap() []error }:
		for _, cause := range e.Unwrap() {
			if !t.eachCause(cause, yield) {
				return false
			}
		}
	}
	return true
}

// yieldOwnCause yields err, without the errors it wraps, if another node can identify it.
func (t *Types) yieldOwnCause(err error, yield func(*remotepb.Cause) bool) bool {
	if key, ok := t.sentinels.keyFor(err); ok {
		return yield(keyCause(key))
	}
	var message any = err
	if _, ok := message.(proto.Message); !ok && t.byType[reflect.TypeOf(err)] == nil {
		if _, ok := err.(statusCarrier); !ok { //nolint:errorlint // eachCause walks the tree
			return true
		}
		message = OriginalStatus(err).Proto()
	}
	typ, content, failed := t.Encode(message)
	return failed != nil || yield(&remotepb.Cause{Type: typ, Content: content})
}

type statusCarrier interface {
	error
	GRPCStatus() *status.Status
}

// OriginalStatus returns the first gRPC status in err's tree as it was created, or nil if there is none. In contrast,
// [status.FromError] and package grpcstatus replace its message with the text of the errors that wrap it.
func OriginalStatus(err error) *status.Status {
	carrier, ok := errors.AsType[statusCarrier](err)
	if !ok {
		return nil
	}
	if derived, ok := carrier.(interface{ DerivesStatusFrom() error }); ok {
		return OriginalStatus(derived.DerivesStatusFrom())
	}
	return carrier.GRPCStatus()
}

// isClass reports whether err, which may be nil, is itself one of the errors in classes.
func isClass(err error) bool {
	return slices.ContainsFunc(classes[:], func(c class) bool { return err == c.err }) //nolint:errorlint // compares identity
}

// keyCause encodes an error that the other node identifies by name.
func keyCause(key errorKey) *remotepb.Cause {
	return &remotepb.Cause{Content: []byte(key.typeName + "\n" + key.text)}
}

// unpackReply is the inverse of packReply.
func (t *Types) unpackReply(failure *remotepb.Failure) error {
	err := UnpackFailure(failure)
	cause := t.decodeCauses(failure.GetCauses())
	if cause == nil && len(failure.GetMarkers().GetCodes()) == 0 {
		return err
	}
	e, ok := errors.AsType[*Error](err)
	if p, panicked := errors.AsType[*actor.PanicError](err); panicked {
		e, ok = &Error{Message: failure.Text, markers: failure.GetMarkers()}, true
		p.Value = e // the original panic value was an error too
	}
	if ok {
		e.cause = cause
	}
	return err
}

func (t *Types) decodeCauses(all []*remotepb.Cause) error {
	var known []error
	for _, c := range all[:min(len(all), maxCauses)] {
		if err := t.decodeCause(c); err != nil {
			known = append(known, err)
		}
	}
	return errors.Join(known...)
}

// decodeCause decodes c. It returns nil if this node does not know the error.
func (t *Types) decodeCause(c *remotepb.Cause) error {
	switch c.Type {
	case "":
		typ, text, _ := strings.Cut(string(c.Content), "\n")
		key := errorKey{typ, text}
		if err := t.sentinels[key]; err != nil {
			return err
		}
		return remotePlainError{key}
	case "error":
		return nil // nested causes could recurse without limit
	case statusType:
		s := status.New(codes.OK, "").Proto()
		if proto.Unmarshal(c.Content, s) != nil {
			return nil //nolint:nilerr // an undecodable cause is ignored
		}
		return status.ErrorProto(s) // nil for codes.OK
	}
	message, _ := t.Decode(c.Type, c.Content)
	err, _ := message.(error)
	return err
}

// remotePlainError is an unregistered error from errors.New or fmt.Errorf on another node, which
// matches any local error with the same type and text. It can also stand for an *actor.CycleError.
type remotePlainError struct{ errorKey }

func (e remotePlainError) Error() string { return e.text }

// Is reports whether target has the same type and text as f. A class is identified only by its code.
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

// As finds the first error in the original error's tree that matches target.
func (e *Error) As(target any) bool { return errors.As(e.cause, target) }

// builtinSentinels lists the standard library errors that are registered by default.
//
//nolint:gochecknoglobals // read-only table
var builtinSentinels = [...]error{context.DeadlineExceeded, context.Canceled}

// Except returns an error that matches everything that err matches, except hidden. Another node receives all of err's causes.
func Except(err, hidden error) error { return &exceptError{err, hidden} }

type exceptError struct {
	error

	hidden error
}

func (e *exceptError) Is(target error) bool { return target != e.hidden && errors.Is(e.error, target) }

func (e *exceptError) As(target any) bool { return errors.As(e.error, target) }
