package main

import (
	"fmt"

	"google.golang.org/protobuf/compiler/protogen"

	"github.com/protocluster/workshop/internal/grainoptions"
)

// declarations indexes the contents of the files to generate and of their imports.
type declarations struct {
	goNames  map[protogen.GoIdent]string  // describes the declaration that uses each Go name
	services map[string]*protogen.Service // by full name
	files    map[*protogen.Service]*protogen.File
	messages []*protogen.Message
}

func declarationsOf(gen *protogen.Plugin) *declarations {
	d := &declarations{goNames: map[protogen.GoIdent]string{}, services: map[string]*protogen.Service{},
		files: map[*protogen.Service]*protogen.File{}}
	for _, f := range gen.Files {
		d.addTypes(f.Enums, f.Messages)
		for _, s := range f.Services {
			d.services[string(s.Desc.FullName())], d.files[s] = s, f
		}
	}
	return d
}

func (d *declarations) addTypes(enums []*protogen.Enum, messages []*protogen.Message) {
	for _, e := range enums {
		d.goNames[e.GoIdent] = fmt.Sprint("enum ", e.Desc.FullName())
	}
	for _, m := range messages {
		d.goNames[m.GoIdent], d.messages = fmt.Sprint("message ", m.Desc.FullName()), append(d.messages, m)
		d.addTypes(m.Enums, m.Messages)
	}
}

// base returns the service that s extends, or nil.
func (d *declarations) base(s *protogen.Service) *protogen.Service {
	return d.services[grainoptions.Extends(s.Desc)]
}

// kind returns the name of the kind that implements s.
func (d *declarations) kind(s *protogen.Service) string {
	if base := d.base(s); base != nil {
		s = base
	}
	return grainoptions.Kind(s.Desc)
}
