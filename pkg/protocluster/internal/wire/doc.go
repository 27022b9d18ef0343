// Package wire encodes and decodes the messages that package remote sends in the frames
// of remote.proto. It starts no goroutines, and does no I/O except to load a time zone once.
//
// # Messages and batches
//
// [Types] converts a message to a type name and a payload of bytes, and back. An [EncodedMessage] adds its
// target and its sender, and a [Batch] collects the messages that are sent in one frame. On the receiving node,
// a [Reader] extracts the messages. It checks sizes before decoding, and validates every
// index, length and name.
//
// Read types.go, message.go, batch.go, columns.go, columns_read.go and reader.go, in that order.
//
// # Go types
//
// A message that is not a protobuf message or a basic value must be of a type that the program has registered with
// remote.WithTypes. It is sent as JSON. JSON loses some data, such as unexported fields, so this package has a binary format of its
// own, the exact encoding, which supplies what is missing. A struct field that JSON omits is called hidden.
//
// gotype.go combines the two formats, exact.go and exact_read.go implement the exact encoding, and check.go refuses the types that
// would still lose a field. zone.go sends the zone of a time, and renamed.go keeps a stored message from losing a renamed field.
//
// # Errors
//
// An error is sent as a remotepb.Failure, so that errors.Is and errors.AsType still work on the other node. That has the error's
// text, and three kinds of facts about it:
//
//   - Its class is the one sentinel that says what has happened to the message, such as actor.ErrMailboxFull. See failure.go.
//   - Its markers are further sentinels on which the library acts, such as [ErrStore]. See markers.go.
//   - Its causes are the application's own errors that it wraps. Only an actor's error reply has them. See causes.go.
package wire
