package remote

import "github.com/protocluster/workshop/pkg/protocluster/internal/wire"

// Types encodes and decodes messages. It supports protobuf messages, booleans, strings,
// byte slices, numbers, errors, [*actor.PID], and the types registered with [WithTypes].
// Its methods are safe for concurrent use and do not block.
//
// These methods convert a message to and from a type name and a payload. Their errors are
// of type [*Error] and match [ErrUnknownType], [ErrTooLarge] or [ErrMalformed]:
//
//	Encode(message any) (name string, payload []byte, err error)
//	Decode(name string, payload []byte) (message any, err error)
//
// These methods convert an error for embedding in a message. The result works with
// [errors.Is] and [errors.AsType] like an error reply from another node:
//
//	PackReason(err error) []byte
//	UnpackReason(content []byte) error
type Types = wire.Types

// NewTypes returns a Types with the types of values registered, as described for
// [WithTypes]. The error lists every value that could not be registered.
func NewTypes(values ...any) (*Types, error) { return wire.NewTypes(values...) }
