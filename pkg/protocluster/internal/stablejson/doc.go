// Package stablejson reads and writes the JSON of an application's types in a form that does not depend on the Go
// version. It is used for everything that is stored, hashed, or sent to another node.
//
// The form is that of encoding/json in Go 1.26, which the releases of this library wrote. Package encoding/json does not
// promise to keep it, and Go 1.27 differs in these ways:
//
//   - It replaces invalid UTF-8 with a literal U+FFFD, which cannot be told from a genuine one.
//   - It accepts more types of map keys, and gives a meaning to more struct tags.
//   - It prefers the methods AppendText, MarshalJSONTo and UnmarshalJSONFrom.
//   - It continues to decode after an unmarshaler has failed, and may not report that failure.
//   - It overflows the stack on a cycle of pointers and interfaces.
//   - [json.RawMessage] has another name.
//
// An application's MarshalJSON and UnmarshalJSON methods remain responsible for their own part of the text.
//
// [MarshalProto] gives protobuf messages a stable form too.
//
// All functions are safe for concurrent use and start no goroutines. Read plan.go first, then encode.go and decode.go.
// The tests compare the package with a record of what Go 1.26 does, in testdata.
package stablejson
