package reporter

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// A Kind is a kind in the configuration of the reporter's node.
type Kind struct {
	Stateful inspect.StatefulKind // nil unless the kind has state
	Database inspect.Database     // likewise
	Service  string               // the current name of a typed grain's service
	Methods  []string             // nil unless the kind is typed

	descriptor protoreflect.ServiceDescriptor // likewise
}

func watch(from cluster.Kind) (k Kind) {
	if keeper, ok := from.Props.Value(grains.StateKey{}).(inspect.StatefulKind); ok {
		k.Stateful, k.Database = keeper, keeper.Database()
	}
	if from.Service != nil {
		k.Service, k.descriptor = string(from.Service.FullName()), from.Service
	}
	k.Methods, _ = from.Props.Value(grains.Methods{}).([]string)
	return k
}

// Kinds returns the kinds that Watch has seen, by name. The caller must not modify the map.
func (r *Reporter) Kinds() map[string]Kind { return r.kinds }

// IsHosted reports whether any member has kind, even one that is joining or leaving.
func (r *Reporter) IsHosted(kind string) bool {
	return slices.ContainsFunc(r.node.Load().View().Members, func(m cluster.Member) bool { return slices.Contains(m.Kinds, kind) })
}

// StoredName returns the name under which the calls of a method are stored, which is its original one if it has been renamed.
func (k Kind) StoredName(method string) string {
	if !slices.Contains(k.Methods, method) {
		return method
	}
	for _, s := range k.services() {
		if m := s.Methods().ByName(protoreflect.Name(method)); m != nil {
			return grainoptions.Method(m)
		}
	}
	return method
}

// services returns the kind's service, and those that extend it.
func (k Kind) services() []protoreflect.ServiceDescriptor {
	if k.descriptor == nil {
		return nil
	}
	return append([]protoreflect.ServiceDescriptor{k.descriptor}, grainoptions.Extensions(k.descriptor)...)
}

// Lacks completes a sentence about a kind that has no such method.
func (k Kind) Lacks(method string) string {
	if len(k.Methods) == 0 {
		return fmt.Sprintf("has no method %.100q, because it is not a typed grain", method)
	}
	return fmt.Sprintf("has no method %.100q; its methods are %s", method, strings.Join(slices.Sorted(slices.Values(k.Methods)), ", "))
}
