// Package wire encodes and decodes the messages that package remote sends in the frames
// of remote.proto. It starts no goroutines, and does no I/O except to load a time zone once.
//
// [Types] converts messages to and from bytes and type names. An [EncodedMessage] is an encoded
// message, and a [Batch] collects messages and interns their names. On the receiving node,
// a [Reader] extracts the messages. It checks sizes before decoding, and validates every
// index, length and name.
//
// An error is sent as a class code and a text, so errors.Is works across nodes for the
// sentinels of package actor and of this package, which package remote re-exports. An
// error reply also carries the causes that both nodes can identify.
//
// Start reading at types.go, followed by batch.go, reader.go and columns.go. Errors are
// in failure.go, causes.go and lost.go. Go types are encoded in gotype.go, exact.go
// preserves what JSON would lose, and check.go refuses the types that would still lose a field.
// zone.go sends the zone of a time, and renamed.go keeps a stored message from losing a renamed field.
package wire
