package cluster

import (
	"fmt"
	"maps"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// ambiguities holds, by kind, the request types that several methods of a typed grain take. A message of such a type selects no
// method. The host's rejection would not reach the sender of a one-way message, so the sender's node checks it.
type ambiguities map[string]sharedRequests

// sharedRequests holds the names of the unary methods that take each request type, if there are several.
type sharedRequests map[protoreflect.FullName][]protoreflect.Name

// findAmbiguities examines the given kinds, and the other services that the program links.
func findAmbiguities(kinds []Kind) ambiguities {
	a := ambiguities{}
	for _, s := range grainoptions.Services() {
		a.add(grainoptions.Kind(s), s)
	}

	for _, k := range kinds {
		delete(a, k.Name)
		if k.Service != nil {
			a.add(k.Name, k.Service)
		}
	}
	return a
}

func (a ambiguities) add(kind string, service protoreflect.ServiceDescriptor) {
	shared := sharedRequests{}
	for i := range service.Methods().Len() {
		if m := service.Methods().Get(i); !m.IsStreamingServer() {
			shared[m.Input().FullName()] = append(shared[m.Input().FullName()], m.Name())
		}
	}

	maps.DeleteFunc(shared, func(_ protoreflect.FullName, methods []protoreflect.Name) bool { return len(methods) == 1 })
	if len(shared) > 0 {
		a[kind] = shared
	}
}

// check returns an error if call is known to select no method.
func (a ambiguities) check(call *Call) error {
	shared := a[call.ID.Kind]
	if shared == nil || call.Method != "" {
		return nil
	}
	message, ok := call.Message.(proto.Message)
	if !ok {
		return nil
	}

	methods := shared[proto.MessageName(message)]
	if methods == nil {
		return nil
	}
	return fmt.Errorf("cluster: the methods %s and %s of kind %q both take %T; name one with the generated client, as in Send%[1]s (%[5]w)",
		methods[0], methods[1], call.ID.Kind, message, actor.ErrPermanent)
}
