package dashboard

import (
	"fmt"
	"slices"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"github.com/protocluster/workshop/internal/grainoptions"
)

// This file matches the method names that an operator types with those of a kind.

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
