package wire

import (
	"errors"
	"net"
	"reflect"
	"strings"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

// packReply encodes the error with which an actor has replied, so that errors.Is and errors.AsType work on the caller's node as they do
// here. Suppose that a handler returns fmt.Errorf("checkout: %w", ErrSoldOut). The caller expects errors.Is(err, ErrSoldOut) to be true.
//
// PackFailure encodes only the text and the library's own sentinels. packReply therefore also walks the tree of wrapped errors, and
// lists each one that the other node can identify. Those are the causes. The form in which a cause is sent depends on whether the
// application has registered it, or its type, with remote.WithTypes:
//
//   - An error from errors.New or fmt.Errorf, or a registered sentinel, is sent as its key, which consists of its type and its text.
//   - An error of a registered type, or one that is a protobuf message, is encoded like any message.
//   - An error that carries a gRPC status is sent as that status.
//
// The tree's structure is not kept. unpackReply joins the causes into one error.
func (t *Types) packReply(err error) *remotepb.Failure {
	failure := PackFailure(err)

	// A network error has none of those forms. The sentinel errNetwork stands for it, so that NetworkFailed works on the other node.
	if _, isNetworkError := errors.AsType[net.Error](err); isNetworkError {
		failure.Causes = append(failure.Causes, keyCause(keyOf(errNetwork)))
	}

	// Add the causes that fit within the limits.
	const framing = 8 // bytes for the tags and lengths of a cause
	bytesLeft := maxCauseBytes
	t.eachCause(err, func(c *remotepb.Cause) bool {
		if size := len(c.Type) + len(c.Content) + framing; size <= bytesLeft {
			failure.Causes = append(failure.Causes, c)
			bytesLeft -= size
		}
		return len(failure.Causes) < maxCauses
	})
	return failure
}

// Limits on the causes of one error. Further ones are omitted.
const (
	maxCauses     = 32
	maxCauseBytes = 16 << 10
)

// statusType is the Type of a Cause that holds a gRPC status.
const statusType = "google.rpc.Status"

// eachCause calls yield for each error in err's tree that another node can identify. It stops and returns false as soon as yield does.
func (t *Types) eachCause(err error, yield func(*remotepb.Cause) bool) bool {
	if isClass(err) {
		return true // err is nil, or a sentinel such as actor.ErrStopped, which PackFailure has encoded
	}

	// The library's own error types need special treatment. The first three wrap errors without offering them through Unwrap.
	switch e := err.(type) { //nolint:errorlint // walks the tree explicitly
	case *actor.ReplyError:
		return t.eachCause(e.Err, yield)
	case *exceptError:
		return t.eachCause(e.error, yield)
	case *Error: // it has come from yet another node, so pass on its causes
		return t.eachCause(e.cause, yield)
	case remotePlainError: // it has arrived here as a key, so pass on that key
		return yield(keyCause(e.errorKey))
	case *actor.CycleError:
		// A deadlock's error is sent as a key that lists its actors. The error that the receiver rebuilds from that always claims that the
		// request was not delivered, so the key is sent only if that is true.
		if e.Is(actor.ErrNotDelivered) {
			key := errorKey{cycleType, strings.Join(e.Actors, cycleSeparator)}
			if !yield(keyCause(key)) {
				return false
			}
		}
	}

	// Visit err itself, and then the errors that it wraps.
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

// yieldOwnCause yields err, without the errors that it wraps, if another node can identify it. It returns false if yield does.
func (t *Types) yieldOwnCause(err error, yield func(*remotepb.Cause) bool) bool {
	if key, ok := t.sentinels.keyFor(err); ok {
		return yield(keyCause(key))
	}

	_, isProto := err.(proto.Message)
	_, hasStatus := err.(statusCarrier) //nolint:errorlint // eachCause walks the tree
	var message any
	switch {
	case isProto, t.byType[reflect.TypeOf(err)] != nil: // it is a protobuf message, or its type is registered
		message = err
	case hasStatus:
		message = OriginalStatus(err).Proto()
	default:
		return true // the other node could not identify it
	}

	typeName, content, encodeErr := t.Encode(message)
	if encodeErr != nil {
		return true // a cause that can't be encoded is omitted
	}
	return yield(&remotepb.Cause{Type: typeName, Content: content})
}

// keyCause returns the cause for an error that is sent as its key. Such a cause has no Type.
func keyCause(key errorKey) *remotepb.Cause {
	return &remotepb.Cause{Content: []byte(key.typeName + "\n" + key.text)}
}

// unpackReply is the inverse of packReply.
func (t *Types) unpackReply(failure *remotepb.Failure) error {
	err := UnpackFailure(failure)
	cause := t.decodeCauses(failure.GetCauses())
	hasMarkers := len(failure.GetMarkers().GetCodes()) > 0 // the original has matched some of the library's sentinels in markers.go
	if cause == nil && !hasMarkers {
		return err
	}

	// UnpackFailure returns a panic's value as text. Only an error has causes or markers, so make the value an error again.
	if panicked, isPanic := errors.AsType[*actor.PanicError](err); isPanic {
		panicked.Value = &Error{Message: failure.Text, markers: failure.GetMarkers(), cause: cause}
		return err
	}

	// Otherwise err is or wraps an Error, which lacks only the causes.
	if e, ok := errors.AsType[*Error](err); ok {
		e.cause = cause
	}
	return err
}

// decodeCauses returns the causes that this node knows, joined into one error. It returns nil if there are none.
func (t *Types) decodeCauses(all []*remotepb.Cause) error {
	var decoded []error
	for _, c := range all[:min(len(all), maxCauses)] {
		decoded = append(decoded, t.decodeCause(c))
	}
	return errors.Join(decoded...) // skips the unknown ones, which are nil
}

// decodeCause decodes c. It returns nil if this node does not know the error.
func (t *Types) decodeCause(c *remotepb.Cause) error {
	switch c.Type {
	case "": // a key
		typeName, text, _ := strings.Cut(string(c.Content), "\n")
		key := errorKey{typeName, text}
		if err := t.sentinels[key]; err != nil { // this node has registered the sentinel
			return err
		}
		return remotePlainError{key} // matches any local error that has the same key
	case "error": // the type name of an encoded Failure
		return nil // it would have causes of its own, and a peer could nest those without limit
	case statusType:
		s := status.New(codes.OK, "").Proto() // an empty message to decode into
		if proto.Unmarshal(c.Content, s) != nil {
			return nil //nolint:nilerr // an undecodable cause is ignored
		}
		return status.ErrorProto(s) // nil for codes.OK
	}

	message, _ := t.Decode(c.Type, c.Content)
	err, _ := message.(error)
	return err
}

// As finds the first of the decoded causes that matches target.
func (e *Error) As(target any) bool { return errors.As(e.cause, target) }
