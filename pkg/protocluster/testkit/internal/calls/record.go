// Package calls records the form in which a typed grain's posted and scheduled calls are stored, and finds the changes that
// a stored call can't survive. It serves testkit.CheckSchema.
//
// A call is stored as the original names of its method and its request, and the request's binary encoding. The names of fields
// and of nested types may therefore change.
package calls

import (
	"slices"

	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/protocluster/workshop/internal/grainoptions"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks/grains"
)

// A Record describes the calls that can be stored for a kind.
type Record struct {
	Methods map[string]string  `json:"methods"` // the name of each method's request
	Types   map[string]members `json:"types"`   // the requests, and the messages and enums in them

	reserved map[string]func(number int32) bool // by type; nil in a record from a file
}

// members holds the fields of a message or the values of an enum, by number.
type members map[int32]member

type member struct {
	Name     string `json:"name"`
	Type     string `json:"type,omitzero"` // such as "int64" or "repeated message"; empty for an enum's value
	Of       string `json:"of,omitzero"`   // the name of a field's message or enum
	Oneof    string `json:"oneof,omitzero"`
	Required bool   `json:"required,omitzero"`
	Reserved bool   `json:"reserved,omitzero"` // it has been removed, but stored calls may still have it
}

// Of returns the record of kind, or nil if it is not a typed grain. Any unary method can be posted.
func Of(kind cluster.Kind) *Record {
	if kind.Service == nil {
		return nil
	}
	r := &Record{Methods: map[string]string{}, Types: map[string]members{}, reserved: map[string]func(int32) bool{}}
	hosted, _ := kind.Props.Value(grains.Methods{}).([]string)
	for _, service := range append(grainoptions.Extensions(kind.Service), kind.Service) {
		for i := range service.Methods().Len() {
			m := service.Methods().Get(i)
			if name := grainoptions.Method(m); !m.IsStreamingServer() && slices.Contains(hosted, name) {
				r.Methods[name] = r.addMessage(m.Input())
			}
		}
	}
	return r
}

// addMessage records m and the types in it, and returns its name.
func (r *Record) addMessage(m protoreflect.MessageDescriptor) string {
	name := grainoptions.Message(m)
	if r.Types[name] != nil {
		return name
	}
	r.Types[name] = members{}
	r.reserved[name] = func(n int32) bool { return m.ReservedRanges().Has(protoreflect.FieldNumber(n)) }
	for i := range m.Fields().Len() {
		f := m.Fields().Get(i)
		r.Types[name][int32(f.Number())] = r.field(f)
	}
	return name
}

func (r *Record) field(f protoreflect.FieldDescriptor) member {
	m := member{Name: string(f.Name()), Type: f.Kind().String(), Required: f.Cardinality() == protoreflect.Required}
	if f.Cardinality() == protoreflect.Repeated {
		m.Type = "repeated " + m.Type
	}
	if oneof := f.ContainingOneof(); oneof != nil && !oneof.IsSynthetic() {
		m.Oneof = string(oneof.Name())
	}
	switch {
	case f.Message() != nil:
		m.Of = r.addMessage(f.Message())
	case f.Enum() != nil:
		m.Of = r.addEnum(f.Enum())
	}
	return m
}

// addEnum records e, and returns its name.
func (r *Record) addEnum(e protoreflect.EnumDescriptor) string {
	name := string(e.FullName())
	r.Types[name] = members{}
	r.reserved[name] = func(n int32) bool { return e.ReservedRanges().Has(protoreflect.EnumNumber(n)) }
	for i := range e.Values().Len() {
		v := e.Values().Get(i)
		r.Types[name][int32(v.Number())] = member{Name: string(v.Name())}
	}
	return name
}
