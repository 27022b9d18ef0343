package grainoptions

import (
	"fmt"
	"sync"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// Renamed holds the original names of the program's renamed messages, by their current names. Looking
// one up is much faster than [Message].
type Renamed map[protoreflect.FullName]string

// RenamedMessages returns the renamed messages among the registered ones. The result must not be modified.
func RenamedMessages() Renamed { return renamed() }

//nolint:gochecknoglobals // a table that is compiled from the global registry
var renamed = sync.OnceValue(func() (all Renamed) {
	if _, err := protoregistry.GlobalFiles.FindFileByPath(File); err != nil {
		return nil
	}
	for _, f := range files() {
		all = all.with(f.Messages())
	}
	return all
})

func (r Renamed) with(messages protoreflect.MessageDescriptors) Renamed {
	for i := range messages.Len() {
		m := messages.Get(i)
		if name := Message(m); name != string(m.FullName()) {
			if r == nil {
				r = Renamed{}
			}
			r[m.FullName()] = name
		}
		r = r.with(m.Messages())
	}
	return r
}

// Original returns the name under which the cluster knows the message that is now called name.
func (r Renamed) Original(name protoreflect.FullName) string {
	if original, ok := r[name]; ok {
		return original
	}
	return string(name)
}

// Current is the inverse of Original.
func (r Renamed) Current(original string) protoreflect.FullName {
	for name, was := range r {
		if was == original {
			return name
		}
	}
	return protoreflect.FullName(original)
}

// Check returns an error if an original name is ambiguous, so that a message could be decoded as the wrong type.
func (r Renamed) Check() error {
	seen := map[string]protoreflect.FullName{}
	for name, original := range r {
		if _, err := protoregistry.GlobalTypes.FindMessageByName(protoreflect.FullName(original)); err == nil {
			seen[original] = protoreflect.FullName(original)
		}
		if other, taken := seen[original]; taken {
			return fmt.Errorf("protobuf messages %s and %s are both known as %s; remove the old message from the program, "+
				"or correct the option (protocluster.original_message)", min(name, other), max(name, other), original)
		}
		seen[original] = name
	}
	return nil
}
