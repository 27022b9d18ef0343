package main

import (
	"errors"
	"fmt"

	"google.golang.org/protobuf/compiler/protogen"
)

// check returns an error that lists every reason why the services cannot be generated.
func check(gen *protogen.Plugin) error {
	taken := map[protogen.GoIdent]string{} // the declaration that uses each Go name
	for _, f := range gen.Files {
		for _, e := range f.Enums {
			taken[e.GoIdent] = fmt.Sprint("enum ", e.Desc.FullName())
		}
		addMessageNames(taken, f.Messages)
	}
	var errs []error
	for _, f := range gen.Files {
		for _, s := range f.Services {
			if !f.Generate {
				continue
			}
			errs = append(errs, checkMethods(s)...)
			this := fmt.Sprint("service ", s.Desc.FullName())
			for _, name := range []string{s.GoName + "Grain", s.GoName + "GrainClient", "New" + s.GoName + "GrainClient",
				"New" + s.GoName + "Kind"} {
				ident := protogen.GoIdent{GoName: name, GoImportPath: f.GoImportPath}
				if other := taken[ident]; other != "" {
					errs = append(errs, fmt.Errorf("%s and %s both need the Go name %s; rename one of them, or "+
						"give its file a different go_package", other, this, name))
					break
				}
				taken[ident] = this
			}
		}
	}
	return errors.Join(errs...)
}

func addMessageNames(taken map[protogen.GoIdent]string, messages []*protogen.Message) {
	for _, m := range messages {
		taken[m.GoIdent] = fmt.Sprint("message ", m.Desc.FullName())
		for _, e := range m.Enums {
			taken[e.GoIdent] = fmt.Sprint("enum ", e.Desc.FullName())
		}
		addMessageNames(taken, m.Messages)
	}
}

func checkMethods(s *protogen.Service) (errs []error) {
	names := map[string]*protogen.Method{}
	for _, m := range s.Methods {
		if m.Desc.IsStreamingClient() {
			errs = append(errs, fmt.Errorf("%s uses client streaming, which grains do not support; use a unary "+
				"request and call the method once per message", m.Desc.FullName()))
		}
		if other := names[m.GoName]; other != nil {
			errs = append(errs, fmt.Errorf("%s and %s both map to the Go name %s; rename one of them",
				other.Desc.FullName(), m.Desc.FullName(), m.GoName))
		}
		names[m.GoName] = m
	}
	return errs
}
