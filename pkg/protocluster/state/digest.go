package state

import (
	"encoding/json"
	"fmt"
	"reflect"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// A request's digest is a hash of its method, its type's name, and a canonical encoding of its
// message (see digest_json.go and digest_proto.go). Earlier releases hash the standard encoding
// instead. The two are equal whenever there is nothing to normalize, so that members of those
// releases match most of the digests that are stored here.

// requestDigest returns the digest to store for the request of ctx. Equal requests can have
// different digests, so use sameRequest to compare one.
func requestDigest(ctx actor.Context) string { return digestToStore(ctx.Method(), ctx.Message()) }

func digestToStore(method string, message any) string {
	return digestAs(method, typeName(message), message)
}

// sameRequest reports whether the request of ctx repeats the one whose digest is stored, which
// may come from an earlier release. An empty digest matches no request.
func sameRequest(stored string, ctx actor.Context) bool {
	return matchesDigest(stored, ctx.Method(), ctx.Message())
}

func matchesDigest(stored, method string, message any) bool {
	names := []string{typeName(message)}
	if _, ok := message.(proto.Message); !ok { // the first caller may have sent a pointer instead of a value, or the reverse
		names = append(names, strings.TrimPrefix("*"+names[0], "**"))
	}
	for _, name := range names {
		d := digestAs(method, name, message)
		if half := len(d) / 2; len(stored) == len(d) && (stored[:half] == d[:half] || stored[half:] == d[half:]) {
			return true
		}
		if stored == digestOfEncoding(standardEncoding(message), method, name) {
			return true
		}
	}
	return false
}

// messageDigest returns a hash that is the same for equal calls. Like the other digests, it
// ignores the fields that JSON ignores.
func messageDigest(method string, message any) string {
	name := strings.TrimPrefix(typeName(message), "*")
	if m, ok := message.(proto.Message); ok {
		_, sorted := canonicalProto(m)
		return digestOfEncoding(sorted, method, name)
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
	listed, sorted := canonicalProto(m)
	d := digestOfEncoding(listed, method, name)
	if string(listed) == string(sorted) {
		return d
	}
	return d[:len(d)/2] + digestOfEncoding(sorted, method, name)[len(d)/2:]
}

// digestOfEncoding hashes an encoded message with its method and the name of its type. It may
// append to data.
func digestOfEncoding(data []byte, method, name string) string {
	data = append(append(data, ' '), method...)
	return digest(append(append(data, ' '), name...))
}

func typeName(message any) string {
	switch m := message.(type) {
	case proto.Message:
		return grainoptions.RenamedMessages().Original(proto.MessageName(m))
	case nil:
		return fmt.Sprintf("%T", m)
	}
	return reflect.TypeOf(message).String()
}

// standardEncoding returns the encoding that earlier releases hash. If the message cannot be
// encoded, only its type counts.
func standardEncoding(message any) []byte {
	if m, ok := message.(proto.Message); ok {
		data, _ := proto.MarshalOptions{Deterministic: true}.MarshalAppend(make([]byte, 0, digestBuffer), m)
		return data
	}
	data, _ := json.Marshal(message) //nolint:errchkjson // see above
	return data
}

// digestBuffer is enough room for a small message, its method and the name of its type.
const digestBuffer = 128
