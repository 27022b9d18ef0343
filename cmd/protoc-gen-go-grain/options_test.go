package main

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/descriptorpb"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain/grainpb"
)

func TestGenerate_OptionErrors(t *testing.T) {
	type file = descriptorpb.FileDescriptorProto
	method := func(f *file, name string, option protoreflect.ExtensionType, value any) *descriptorpb.MethodDescriptorProto {
		m := proto.CloneOf(f.Service[0].Method[0])
		m.Name, m.Options = &name, new(descriptorpb.MethodOptions)
		proto.SetExtension(m.Options, option, value)
		return m
	}
	service := func(f *file, option protoreflect.ExtensionType, value string, methods ...*descriptorpb.MethodDescriptorProto) {
		s := &descriptorpb.ServiceDescriptorProto{Name: new("Steps"), Options: new(descriptorpb.ServiceOptions), Method: methods}
		proto.SetExtension(s.Options, option, value)
		f.Service = append(f.Service, s)
	}
	for want, change := range map[string]func(f *file){
		`extends "Cart", which is not a service; give its full name`: func(f *file) { service(f, grainpb.E_Extends, "Cart") },
		"which is itself an extension":                               func(f *file) { service(f, grainpb.E_Extends, "odd.cart.Steps") },
		"the gateways won't serve Pay; add option (protocluster.internal)": func(f *file) {
			service(f, grainpb.E_Extends, "odd.cart.Cart", method(f, "Pay", grainpb.E_Internal, false))
		},
		"odd.cart.Cart.add_item and odd.cart.Steps.AddItem both map to the Go name AddItem": func(f *file) {
			service(f, grainpb.E_Extends, "odd.cart.Cart", method(f, "AddItem", grainpb.E_Internal, true))
		},
		"odd.cart.Cart and odd.cart.Steps share a name":    func(f *file) { service(f, grainpb.E_OriginalService, "odd.cart.Cart") },
		`lacks a package; write "odd.cart.Old", or ".Old"`: func(f *file) { service(f, grainpb.E_OriginalService, "Old") },
		`is "a/b"; give its first full name`:               func(f *file) { service(f, grainpb.E_OriginalService, "a/b") },
		"odd.cart.Cart.add_item and odd.cart.Cart.Put share a name": func(f *file) {
			f.Service[0].Method = append(f.Service[0].Method, method(f, "Put", grainpb.E_OriginalMethod, "add_item"))
		},
		"odd.cart.Cart.A and odd.cart.Cart.B share a name": func(f *file) {
			f.Service[0].Method = append(f.Service[0].Method, method(f, "A", grainpb.E_OriginalMethod, "B"), method(f, "B", grainpb.E_OriginalMethod, "C"))
		},
		`is "Cart.Add"; give the method's first name`: func(f *file) {
			f.Service[0].Method[0] = method(f, "Put", grainpb.E_OriginalMethod, "Cart.Add")
		},
		"odd.cart.Message and odd.cart.Other share a name": func(f *file) {
			f.MessageType = append(f.MessageType, &descriptorpb.DescriptorProto{Name: new("Other"), Options: new(descriptorpb.MessageOptions)})
			proto.SetExtension(f.MessageType[1].Options, grainpb.E_OriginalMessage, "odd.cart.Message")
		},
	} {
		_, err := generate(one(change))
		assert.ErrorContains(t, err, want)
	}
}

// A file that declares one of the optional names keeps generating.
func TestGenerate_OmitsTakenNames(t *testing.T) {
	response, err := generate(one(func(f *descriptorpb.FileDescriptorProto) {
		f.MessageType = append(f.MessageType, &descriptorpb.DescriptorProto{Name: new("CartGrainID")})
	}))
	require.NoError(t, err)
	assert.NotContains(t, response.File[0].GetContent(), "CartGrainID")
	assert.Contains(t, response.File[0].GetContent(), `const CartGrainKind = "odd.cart.Cart"`)
}

func TestGenerate_OriginalNameWithoutPackage(t *testing.T) {
	response, err := generate(one(func(f *descriptorpb.FileDescriptorProto) {
		f.Service[0].Options = new(descriptorpb.ServiceOptions)
		proto.SetExtension(f.Service[0].Options, grainpb.E_OriginalService, ".cart")
	}))
	require.NoError(t, err)
	assert.Contains(t, response.File[0].GetContent(), `const CartGrainKind = "cart"`)
}
