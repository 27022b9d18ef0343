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
	causeCount = 32
	causeBytes = 16 << 10
)

// statusType is the Type of a Cause that holds a gRPC status.
const statusType = "google.rpc.Status"

// An *actor.CycleError travels as a named error whose text lists the actors.
const (
	cycleType      = "actor.cycle"
	cycleSeparator = "\xff" // never occurs in UTF-8
)

// named identifies an error across nodes by its type and text. An error from errors.New
// has no other identity.
type named struct{ typ, text string }

func nameOf(err error) named {
	t := reflect.TypeOf(err)
	if t == reflect.TypeOf(context.DeadlineExceeded) {
		return named{"context.deadlineExceededError", err.Error()}
	}
	return named{cmp.Or(plainTypes[t], stablejson.TypeString(t)), err.Error()}
}

// plainTypes fixes the names of the types that errors.New and fmt.Errorf return, which another version of Go may change.
//
//nolint:gochecknoglobals // read-only table
var plainTypes = map[reflect.Type]string{
	reflect.TypeOf(errors.New("")):                     "*errors.errorString",
	reflect.TypeOf(fmt.Errorf("%w", io.EOF)):           "*fmt.wrapError",
	reflect.TypeOf(fmt.Errorf("%w%w", io.EOF, io.EOF)): "*fmt.wrapErrors",
}

// plain reports whether err was created by errors.New or fmt.Errorf, and so consists only
// of its text and the errors it wraps.
func plain(err error) bool { return plainTypes[reflect.TypeOf(err)] != "" }

// sentinels holds the registered errors, which keep their identity across nodes.
type sentinels map[named]error

// add registers err so that errors.Is matches it across nodes. It fails if a
// different error has the same type and text.
func (s sentinels) add(err error) (fault error) {
	defer func() {
		_ = recover() // a value passed only for its type may panic in Error
	}()
	name := nameOf(err)
	known := s[name]
	switch {
	case !reflect.ValueOf(err).Comparable(): // errors.Is cannot match it
	case known == nil:
		s[name] = err
	case known != err && plain(err): //nolint:errorlint // compares identity
		return fmt.Errorf("remote: WithTypes got two errors with the text %q; change one of them", name.text)
	}
	return nil
}

// nameOf returns the name by which another node can identify err, if there is one.
func (s sentinels) nameOf(err error) (name named, ok bool) {
	if plain(err) {
		return nameOf(err), true
	}
	if reflect.ValueOf(err).Comparable() {
		for name, known := range s {
			if known == err { //nolint:errorlint // compares identity
				return name, true
			}
		}
	}
	return name, false
}

// packReply is like PackFailure for an error reply. It also encodes the causes that
// errors.Is and errors.AsType can find.
func (t *Types) packReply(err error) *remotepb.Failure {
	f := PackFailure(err)
	if _, local := errors.AsType[net.Error](err); local {
		f.Causes = append(f.Causes, textCause(nameOf(errNetwork)))
	}
	left := causeBytes
	t.eachCause(err, func(c *remotepb.Cause) bool {
		if size := len(c.Type) + len(c.Content) + 8; size <= left {
			f.Causes, left = append(f.Causes, c), left-size
		}
		return len(f.Causes) < causeCount
	})
	return f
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
	case found:
		return yield(textCause(e.named))
	case *actor.CycleError:
		// The receiver can rebuild only the error of a request that was not delivered.
		if e.Is(actor.ErrNotDelivered) && !yield(textCause(named{cycleType, strings.Join(e.Actors, cycleSeparator)})) {
			return false
		}
	}
	if !t.causeItself(err, yield) {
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

// causeItself yields err, without the errors it wraps, if another node can identify it.
func (t *Types) causeItself(err error, yield func(*remotepb.Cause) bool) bool {
	if name, ok := t.errors.nameOf(err); ok {
		return yield(textCause(name))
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

// textCause encodes an error that the other node identifies by name.
func textCause(name named) *remotepb.Cause {
	return &remotepb.Cause{Content: []byte(name.typ + "\n" + name.text)}
}

// unpackReply is the inverse of packReply.
func (t *Types) unpackReply(f *remotepb.Failure) error {
	err := UnpackFailure(f)
	cause := t.causes(f.GetCauses())
	if cause == nil && len(f.GetMarkers().GetCodes()) == 0 {
		return err
	}
	e, ok := errors.AsType[*Error](err)
	if p, panicked := errors.AsType[*actor.PanicError](err); panicked {
		e, ok = &Error{Message: f.Text, markers: f.GetMarkers()}, true
		p.Value = e // the original panic value was an error too
	}
	if ok {
		e.cause = cause
	}
	return err
}

func (t *Types) causes(all []*remotepb.Cause) error {
	var found []error
	for _, c := range all[:min(len(all), causeCount)] {
		if err := t.cause(c); err != nil {
			found = append(found, err)
		}
	}
	return errors.Join(found...)
}

// cause decodes c. It returns nil if this node does not know the error.
func (t *Types) cause(c *remotepb.Cause) error {
	switch c.Type {
	case "":
		typ, text, _ := strings.Cut(string(c.Content), "\n")
		name := named{typ, text}
		if err := t.errors[name]; err != nil {
			return err
		}
		return found{name}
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

// found is an unregistered error from errors.New or fmt.Errorf on another node, which
// matches any local error with the same type and text. It can also stand for an *actor.CycleError.
type found struct{ named }

func (f found) Error() string { return f.text }

// Is reports whether target has the same type and text as f. A class is identified only by its code.
func (f found) Is(target error) bool {
	return plain(target) && !isClass(target) && nameOf(target) == f.named
}

// As rebuilds an *actor.CycleError. It is not part of the error's tree, so that only the failure's code determines the outcome.
func (f found) As(target any) bool {
	cycle, ok := target.(**actor.CycleError)
	if !ok || f.typ != cycleType {
		return false
	}
	*cycle = &actor.CycleError{Actors: strings.Split(f.text, cycleSeparator)}
	return true
}

// As finds the first error in the original error's tree that matches target.
func (e *Error) As(target any) bool { return errors.As(e.cause, target) }

// builtin lists the standard library errors that are registered by default.
//
//nolint:gochecknoglobals // read-only table
var builtin = [...]error{context.DeadlineExceeded, context.Canceled}

// Except returns an error that matches everything that err matches, except hidden. Another node receives all of err's causes.
func Except(err, hidden error) error { return &exceptError{err, hidden} }

type exceptError struct {
	error

	hidden error
}

func (e *exceptError) Is(target error) bool { return target != e.hidden && errors.Is(e.error, target) }

func (e *exceptError) As(target any) bool { return errors.As(e.error, target) }
