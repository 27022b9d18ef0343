package main

import (
	"errors"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/descriptorpb"
)

// A registration is a .proto file that generated code adds to protobuf's global registry when a
// program starts. The registry panics if two registrations conflict.
type registration struct {
	file       string // the Go file
	descriptor *descriptorpb.FileDescriptorProto
	imports    []string // the packages that the Go file imports
}

// registrations returns the descriptors that protoc-gen-go has embedded in a Go file.
func registrations(file, code string) []registration {
	if !strings.Contains(code, "_rawDesc") {
		return nil
	}
	tree, err := parser.ParseFile(token.NewFileSet(), file, code, parser.SkipObjectResolution)
	if err != nil {
		return nil
	}
	var imports []string
	for _, spec := range tree.Imports {
		imports = append(imports, string(literalBytes(spec.Path)))
	}
	var found []registration
	for node := range ast.Preorder(tree) {
		if spec, ok := node.(*ast.ValueSpec); ok && strings.HasSuffix(spec.Names[0].Name, "_rawDesc") && len(spec.Values) == 1 {
			descriptor := new(descriptorpb.FileDescriptorProto)
			if proto.Unmarshal(literalBytes(spec.Values[0]), descriptor) == nil {
				found = append(found, registration{file, descriptor, imports})
			}
		}
	}
	return found
}

// literalBytes returns the value of a concatenation of strings or a byte slice literal. Which of
// them protoc-gen-go writes depends on its version.
func literalBytes(expression ast.Expr) []byte {
	var data []byte
	for node := range ast.Preorder(expression) {
		if literal, ok := node.(*ast.BasicLit); ok {
			if text, err := strconv.Unquote(literal.Value); err == nil {
				data = append(data, text...)
			} else if b, err := strconv.ParseUint(literal.Value, 0, 8); err == nil {
				data = append(data, byte(b))
			}
		}
	}
	return data
}

// declarations returns the full names of the file's top-level declarations.
func (r registration) declarations() []string {
	var names []string
	add := func(name string) { names = append(names, strings.TrimPrefix(r.descriptor.GetPackage()+"."+name, ".")) }
	for _, message := range r.descriptor.GetMessageType() {
		add(message.GetName())
	}
	for _, enum := range r.descriptor.GetEnumType() {
		add(enum.GetName())
		for _, value := range enum.GetValue() {
			add(value.GetName())
		}
	}
	for _, service := range r.descriptor.GetService() {
		add(service.GetName())
	}
	for _, extension := range r.descriptor.GetExtension() {
		add(extension.GetName())
	}
	return names
}

// extensions describes the given extensions, and those declared in messages, by number and target.
func extensions(fields []*descriptorpb.FieldDescriptorProto, messages []*descriptorpb.DescriptorProto) []string {
	var all []string
	for _, field := range fields {
		all = append(all, fmt.Sprintf("extension %d of %s", field.GetNumber(), strings.TrimPrefix(field.GetExtendee(), ".")))
	}
	for _, message := range messages {
		all = append(all, extensions(message.GetExtension(), message.GetNestedType())...)
	}
	return all
}

// conflict returns what both r and other register, and how to fix that. Both are empty if a
// program can contain both.
func (r registration) conflict(other registration) (what, fix string) {
	a, b := r.descriptor, other.descriptor
	if a.GetName() == b.GetName() {
		return fmt.Sprintf("the file name %q", a.GetName()), "rename the .proto file, or move it into a subdirectory"
	}
	ours, theirs := r.declarations(), other.declarations()
	for _, name := range ours {
		if slices.Contains(theirs, name) || strings.HasPrefix(b.GetPackage()+".", name+".") {
			return "the name " + name, "rename the declaration, or change the package statement of the .proto file"
		}
	}
	for _, name := range theirs {
		if strings.HasPrefix(a.GetPackage()+".", name+".") {
			return "the name " + name, "change the package statement of the .proto file"
		}
	}
	for _, extension := range extensions(a.GetExtension(), a.GetMessageType()) {
		if slices.Contains(extensions(b.GetExtension(), b.GetMessageType()), extension) {
			return extension, "choose another number"
		}
	}
	return "", ""
}

// update makes the packages' registrations what they will be once the output has been written and
// the leftovers removed, and returns them all.
func (m *module) update(output map[string]string, leftovers []string) []entry {
	generated := func(r registration) bool { return output[r.file] != "" }
	for _, p := range m.packages {
		p.registrations = slices.DeleteFunc(p.registrations, func(r registration) bool {
			return generated(r) || slices.Contains(leftovers, r.file)
		})
	}
	for _, file := range slices.Sorted(maps.Keys(output)) {
		if within([]string{m.dir}, file) {
			p := m.packageIn(filepath.Dir(file))
			p.registrations = append(p.registrations, registrations(file, output[file])...)
		}
	}
	var all []entry
	for _, p := range m.packages {
		for _, r := range p.registrations {
			all = append(all, entry{r, p, generated(r)})
		}
	}
	return all
}

// checkConflicts returns an error if one of the module's programs would panic at startup.
func (m *module) checkConflicts(all []entry) error {
	if policy := os.Getenv("GOLANG_PROTOBUF_REGISTRATION_CONFLICT"); policy == "warn" || policy == "ignore" {
		return nil // the registry does not panic either
	}
	var errs []error
	for i, a := range all {
		for j, b := range all {
			if a.generated && (!b.generated || i < j) {
				errs = append(errs, m.checkPair(a, b))
			}
		}
	}
	return errors.Join(errs...)
}

// An entry is a registration and the package that makes it.
type entry struct {
	registration

	owner     *goPackage
	generated bool // by this run
}

// checkPair returns an error if the generated entry a conflicts with b in a program.
func (m *module) checkPair(a, b entry) error {
	what, fix := a.conflict(b.registration)
	if what == "" || !m.linked(a.owner, b.owner) && !m.willLink(a, b) {
		return nil
	}
	other := display(b.file)
	if b.owner.dependency {
		other = b.owner.ImportPath
	} else if !b.generated {
		fix += "; if " + other + " is out of date, delete it and generate again"
	}
	return fmt.Errorf("%s and %s both register %s, so a program with both would panic at startup; %s", display(a.file), other, what, fix)
}

// willLink reports whether a and b are about to be in one program. Code is generated before it is
// imported, so a new package is assumed to be meant for the module's commands. Two files with the
// same go_package are copies, of which a program uses one.
func (m *module) willLink(a, b entry) bool {
	fresh := func(e entry) bool { return e.generated && m.unused(e.owner) }
	return a.descriptor.GetOptions().GetGoPackage() != b.descriptor.GetOptions().GetGoPackage() &&
		(fresh(a) && (fresh(b) || m.inCommand(b.owner)) || fresh(b) && m.inCommand(a.owner))
}
