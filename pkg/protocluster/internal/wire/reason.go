package wire

import (
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/remotepb"
)

// PackReason encodes err in the same way as an error reply, for embedding in another
// message.
func (t *Types) PackReason(err error) []byte {
	content, _ := proto.Marshal(t.packReply(err)) // the strings are valid UTF-8
	return content
}

// UnpackReason is the inverse of PackReason. It returns nil if content is empty or
// malformed.
func (t *Types) UnpackReason(content []byte) error {
	f := new(remotepb.Failure)
	if len(content) == 0 || proto.Unmarshal(content, f) != nil {
		return nil //nolint:nilerr // the result is the decoded error, and there is none
	}
	return t.unpackReply(f)
}
