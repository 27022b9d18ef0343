// Package digest hashes idempotency keys and the requests that they belong to. The digests are stored, so they
// must not change between releases.
//
// A request's digest is a hash of its method, its type's name, and a canonical encoding of its
// message (see json.go and proto.go). The digests that v0.3.0 has stored are of the standard encoding
// instead. The two are equal whenever there is nothing to normalize.
package digest

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"reflect"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/internal/stablejson"
)

// Request returns the digest to store for a request. Equal requests can have different digests, so use
// [Matches] to compare one.
func Request(method string, message any) string {
	return digestAs(method, TypeName(message), message)
}

// Matches reports whether a request repeats the one whose digest is stored, which may come from an earlier
// release. An empty digest matches no request.
func Matches(stored, method string, message any) bool {
	names := []string{TypeName(message)}
	if _, ok := message.(proto.Message); !ok { // the first caller may have sent a pointer instead of a value, or the reverse
		otherForm := strings.TrimPrefix("*"+names[0], "**") // adds or removes one asterisk
		names = append(names, otherForm)
	}
	for _, name := range names {
		if shareHalf(stored, digestAs(method, name, message)) {
			return true
		}
		if stored == digestOfEncoding(standardEncoding(message), method, name) {
			return true
		}
	}
	return false
}

// Canonical returns the part of a request's digest that doesn't depend on which of its fields a member knows; see digestAs.
func Canonical(request string) string { return request[len(request)/2:] }

// shareHalf reports whether two digests have the same first or second half; see digestAs.
func shareHalf(a, b string) bool {
	if len(a) != len(b) {
		return false
	}
	half := len(a) / 2
	return a[:half] == b[:half] || a[half:] == b[half:]
}

// Content returns a hash that is the same for equal calls. Like the other digests, it
// ignores the fields that JSON ignores.
func Content(method string, message any) string {
	name := strings.TrimPrefix(TypeName(message), "*")
	if m, ok := message.(proto.Message); ok {
		_, asMaps := canonicalProto(m)
		return digestOfEncoding(asMaps, method, name)
	}
	return digestAs(method, name, message)
}

// digestAs returns the digest of a message whose type has the given name. A protobuf message with
// unknown fields can have two canonical encodings. Each then provides half of the digest, and it
// is enough that one half matches.
func digestAs(method, name string, message any) string {
	m, ok := message.(proto.Message)
	if !ok {
		return digestOfEncoding(canonicalJSON(message), method, name)
	}
	asLists, asMaps := canonicalProto(m)
	d := digestOfEncoding(asLists, method, name)
	if string(asLists) == string(asMaps) {
		return d
	}
	return d[:len(d)/2] + digestOfEncoding(asMaps, method, name)[len(d)/2:]
}

// digestOfEncoding hashes an encoded message with its method and the name of its type. It may
// append to data.
func digestOfEncoding(data []byte, method, name string) string {
	data = append(append(data, ' '), method...)
	return Of(append(append(data, ' '), name...))
}

// TypeName returns the name under which the type of message is stored.
func TypeName(message any) string {
	switch m := message.(type) {
	case proto.Message:
		return grainoptions.RenamedMessages().Original(proto.MessageName(m))
	case nil:
		return fmt.Sprintf("%T", m)
	}
	return stablejson.TypeString(reflect.TypeOf(message))
}

// standardEncoding returns the encoding that v0.3.0 has hashed. If the message cannot be
// encoded, only its type counts.
func standardEncoding(message any) []byte {
	if m, ok := message.(proto.Message); ok {
		data, _ := proto.MarshalOptions{Deterministic: true}.MarshalAppend(make([]byte, 0, initialBufferSize), m)
		return data
	}
	data, _ := stablejson.Marshal(message)
	return data
}

// initialBufferSize is enough room for a small message, its method and the name of its type.
const initialBufferSize = 128

// Of returns a 128-bit hash of data. Keys are stored as digests, so they can have any
// length and content.
func Of(data []byte) string {
	sum := sha256.Sum256(data)
	return hex.EncodeToString(sum[:128/8])
}
