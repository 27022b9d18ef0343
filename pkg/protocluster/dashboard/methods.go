package dashboard

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/grains"
	"github.com/protocluster/workshop/pkg/protocluster/internal/inspect"
)

// A watchedKind is a kind in the configuration of the reporter's node.
type watchedKind struct {
	keeper   inspect.Keeper   // nil unless the kind has state
	database inspect.Database // likewise
	service  string           // the current name of a typed grain's service
	methods  []string         // nil unless the kind is typed

	descriptor protoreflect.ServiceDescriptor // likewise
}

func watch(k cluster.Kind) (w watchedKind) {
	if keeper, ok := k.Props.Value(grains.StateKey{}).(inspect.Keeper); ok {
		w.keeper, w.database = keeper, keeper.Database()
	}
	if k.Service != nil {
		w.service, w.descriptor = string(k.Service.FullName()), k.Service
	}
	w.methods, _ = k.Props.Value(grains.Methods{}).([]string)
	return w
}

// watchedKinds returns the kinds that Watch has seen, by name. The caller must not modify the map.
func (r *Reporter) watchedKinds() map[string]watchedKind { return r.watched.kinds }

// isHosted reports whether any member has kind, even one that is joining or leaving.
func (r *Reporter) isHosted(kind string) bool {
	return slices.ContainsFunc(r.node.Load().View().Members, func(m cluster.Member) bool { return slices.Contains(m.Kinds, kind) })
}

// storedName returns the name under which the calls of a method are stored, which is its original one if it has been renamed.
func (w watchedKind) storedName(method string) string {
	if !slices.Contains(w.methods, method) {
		return method
	}
	for _, s := range w.services() {
		if m := s.Methods().ByName(protoreflect.Name(method)); m != nil {
			return grainoptions.Method(m)
		}
	}
	return method
}

// services returns the kind's service, and those that extend it.
func (w watchedKind) services() []protoreflect.ServiceDescriptor {
	if w.descriptor == nil {
		return nil
	}
	all, names := []protoreflect.ServiceDescriptor{w.descriptor}, grainoptions.ServiceNames(w.descriptor)
	for _, f := range slices.Collect(protoregistry.GlobalFiles.RangeFiles) { // reading options would take the registry's lock again
		for i := range f.Services().Len() {
			if s := f.Services().Get(i); slices.Contains(names, grainoptions.Extends(s)) {
				all = append(all, s)
			}
		}
	}
	return all
}

// lacks completes a sentence about a kind that has no such method.
func (w watchedKind) lacks(method string) string {
	if len(w.methods) == 0 {
		return fmt.Sprintf("has no method %.100q, because it is not a typed grain", method)
	}
	return fmt.Sprintf("has no method %.100q; its methods are %s", method, strings.Join(slices.Sorted(slices.Values(w.methods)), ", "))
}
