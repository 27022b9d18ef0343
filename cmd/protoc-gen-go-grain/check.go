package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/internal/grainoptions"
)

// check returns an error that lists every reason why the services cannot be generated. It adds their
// Go names to d.
func (d *declarations) check(gen *protogen.Plugin) error {
	errs := d.checkMessages()
	kinds := originals{}
	for _, f := range gen.Files {
		for _, s := range f.Services {
			if grainoptions.Extends(s.Desc) == "" {
				errs = append(errs, kinds.add(s.Desc, grainoptions.Kind(s.Desc), "original_service"))
			}
			if f.Generate {
				errs = append(append(errs, d.checkMethods(s)...), d.checkBase(s), d.addGoNames(f, s))
			}
		}
	}
	return errors.Join(errs...)
}

func (d *declarations) addGoNames(f *protogen.File, s *protogen.Service) error {
	this := fmt.Sprint("service ", s.Desc.FullName())
	for _, name := range []string{s.GoName + "Grain", s.GoName + "GrainClient", "New" + s.GoName + "GrainClient",
		"New" + s.GoName + "Kind"} {
		ident := f.GoImportPath.Ident(name)
		if other := d.goNames[ident]; other != "" {
			return fmt.Errorf("%s and %s both need the Go name %s; rename one of them, or "+
				"give its file a different go_package", other, this, name)
		}
		d.goNames[ident] = this
	}
	return nil
}

func (d *declarations) checkMessages() (errs []error) {
	known := originals{}
	for _, m := range d.messages {
		errs = append(errs, known.add(m.Desc, grainoptions.Message(m.Desc), "original_message"))
	}
	return errs
}

// checkBase checks the option (protocluster.extends) of s.
func (d *declarations) checkBase(s *protogen.Service) error {
	name, base := grainoptions.Extends(s.Desc), d.base(s)
	public := slices.IndexFunc(s.Methods, func(m *protogen.Method) bool { return !grainoptions.Internal(m.Desc) })
	switch {
	case name == "":
		return nil
	case base == nil:
		return fmt.Errorf("%s extends %q, which is not a service; give its full name, and import its file", s.Desc.FullName(), name)
	case grainoptions.Extends(base.Desc) != "":
		return fmt.Errorf("%s extends %s, which is itself an extension; put their methods in one service", s.Desc.FullName(), name)
	case grainoptions.Kind(s.Desc) != string(s.Desc.FullName()):
		return fmt.Errorf("%s belongs to the kind of %s, so its name is not stored; remove its option (protocluster.original_service)",
			s.Desc.FullName(), name)
	case public >= 0:
		return fmt.Errorf("%s extends %s, so the gateways won't serve %s; add option (protocluster.internal) = true, or move the method",
			s.Desc.FullName(), name, s.Methods[public].Desc.Name())
	}
	return nil
}

func (d *declarations) checkMethods(s *protogen.Service) (errs []error) {
	methods := s.Methods
	if base := d.base(s); base != nil && base != s {
		methods = slices.Concat(base.Methods, methods)
	}
	names, known := map[string]*protogen.Method{}, originals{}
	for _, m := range methods {
		if m.Desc.IsStreamingClient() {
			errs = append(errs, fmt.Errorf("%s uses client streaming, which grains do not support; use a unary "+
				"request and call the method once per message", m.Desc.FullName()))
		}
		if other := names[m.GoName]; other != nil {
			errs = append(errs, fmt.Errorf("%s and %s both map to the Go name %s; rename one of them",
				other.Desc.FullName(), m.Desc.FullName(), m.GoName))
			continue
		}
		names[m.GoName] = m
		errs = append(errs, known.add(m.Desc, grainoptions.Method(m.Desc), "original_method"))
	}
	return errs
}

// originals holds declarations by their current and original names.
type originals map[string]protoreflect.Descriptor

// add returns an error if name, which the given option sets, is invalid or belongs to another declaration.
func (o originals) add(d protoreflect.Descriptor, name, option string) error {
	_, method := d.(protoreflect.MethodDescriptor)
	current := string(d.FullName())
	if method {
		current = string(d.Name())
	}
	switch other := cmp.Or(o[name], o[current]); {
	case name != current && method && !protoreflect.Name(name).IsValid():
		return fmt.Errorf("the option (protocluster.%s) of %s is %q; give the method's first name, without its service",
			option, d.FullName(), name)
	case name != current && !protoreflect.FullName(name).IsValid():
		return fmt.Errorf("the option (protocluster.%s) of %s is %q; give its first full name, such as shop.Cart",
			option, d.FullName(), name)
	case grainoptions.Unqualified(d):
		return fmt.Errorf("the option (protocluster.%s) of %s lacks a package; write %q, or %q if the name had no package",
			option, d.FullName(), string(d.ParentFile().Package())+"."+name, "."+name)
	case other != nil:
		return fmt.Errorf("%s and %s share a name; the name in an option (protocluster.%s) cannot be used again",
			other.FullName(), d.FullName(), option)
	}
	o[name], o[current] = d, d
	return nil
}
