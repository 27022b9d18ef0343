package grainoptions

import (
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
)

// files returns the registered files. Reading an option while ranging over the registry would take its lock again.
func files() []protoreflect.FileDescriptor {
	return slices.Collect(protoregistry.GlobalFiles.RangeFiles)
}

// Services returns the registered services.
func Services() (all []protoreflect.ServiceDescriptor) {
	for _, f := range files() {
		for i := range f.Services().Len() {
			all = append(all, f.Services().Get(i))
		}
	}
	return all
}

// Extensions returns the registered services that extend s.
func Extensions(s protoreflect.ServiceDescriptor) []protoreflect.ServiceDescriptor {
	names := ServiceNames(s)
	return slices.DeleteFunc(Services(), func(other protoreflect.ServiceDescriptor) bool { return !slices.Contains(names, Extends(other)) })
}
