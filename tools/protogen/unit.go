package main

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/bufbuild/protocompile"
	"github.com/bufbuild/protocompile/linker"
	"github.com/bufbuild/protocompile/protoutil"
	"google.golang.org/protobuf/reflect/protodesc"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/descriptorpb"
	"google.golang.org/protobuf/types/pluginpb"

	// These packages register the library's files that users can import.
	_ "github.com/protocluster/workshop/pkg/protocluster/cluster/grain/grainpb"
	_ "github.com/protocluster/workshop/pkg/protocluster/remote/actorpb"
)

// A unit is a set of .proto files that are compiled together. All of its paths are absolute.
type unit struct {
	module   *module
	roots    []string
	includes []string
	warn     func(warnings ...string)

	targets []*source          // the files below roots
	sources map[string]*source // the targets and their transitive imports, by name
}

// compile returns the plugin request that protoc would build for the files below the roots.
func (u *unit) compile(ctx context.Context) (*pluginpb.CodeGeneratorRequest, error) {
	var names []string
	for _, root := range u.roots {
		found, err := protos([]string{root})
		if err != nil {
			return nil, err
		}
		for _, short := range found {
			s, err := u.load(root, short)
			if err != nil {
				return nil, err
			}
			u.targets, names = append(u.targets, s), append(names, s.name)
		}
	}
	slices.Sort(names)
	names = slices.Compact(names)
	compiler := protocompile.Compiler{
		Resolver:       protocompile.WithStandardImports(protocompile.ResolverFunc(u.resolve)),
		SourceInfoMode: protocompile.SourceInfoStandard, // includes comments
	}
	files, err := compiler.Compile(ctx, names...)
	if err != nil {
		return nil, err
	}
	return &pluginpb.CodeGeneratorRequest{FileToGenerate: names, ProtoFile: ordered(files)}, nil
}

// load parses the file at the path short below dir, and the files that it imports. A file can
// be imported by several paths but must have one name, so load replaces each path with the name.
func (u *unit) load(dir, short string) (*source, error) {
	file := filepath.Join(dir, filepath.FromSlash(short))
	for _, s := range u.sources {
		if s.file == file {
			return s, nil
		}
	}
	s, err := parse(file, short, u.name(file, short))
	if err == nil && strings.Contains(short, "/") && !within(u.includes, file) && u.module.foreign(s.goPackage()) {
		// This is a copy of a file such as google/api/http.proto, which its own Go package registers.
		s, err = parse(file, short, short)
	}
	if err != nil {
		return nil, err
	}
	if other := u.sources[s.name]; other != nil {
		return nil, fmt.Errorf("%s and %s would both be registered as %q; rename one of them", display(other.file), display(file), s.name)
	}
	u.sources[s.name] = s
	for _, imported := range s.imports() {
		if dir, ok := u.find(s, *imported); ok {
			if err := u.checkImport(s, *imported, dir); err != nil {
				return nil, err
			}
			dependency, err := u.load(dir, *imported)
			if err != nil {
				return nil, err
			}
			*imported = dependency.name
		}
	}
	return s, nil
}

// name returns the name to register a file under. Short is the path by which it was found.
func (u *unit) name(file, short string) string {
	for _, dir := range u.includes {
		if name, ok := relative(dir, file); ok {
			return name
		}
	}
	name, ok := relative(u.module.dir, file)
	switch {
	case !ok:
		return short
	case !strings.Contains(name, "/") || u.module.taken(name):
		return u.module.path + "/" + name
	}
	return name
}

// find returns the directory in which an import of s is found.
func (u *unit) find(s *source, imported string) (string, bool) {
	var dirs []string
	if within(u.roots, s.file) {
		dirs = append(dirs, u.roots...)
	}
	if within(u.includes, s.file) {
		dirs = append(dirs, u.includes...)
	}
	for dir := filepath.Dir(s.file); within([]string{u.module.dir}, dir); dir = filepath.Dir(dir) {
		if dirs = append(dirs, dir); dir == u.module.dir {
			break
		}
	}
	return firstWith(append(dirs, u.includes...), imported)
}

// firstWith returns the first of dirs that has a file at the slash-separated path name.
func firstWith(dirs []string, name string) (string, bool) {
	for _, dir := range dirs {
		if info, err := os.Stat(filepath.Join(dir, filepath.FromSlash(name))); err == nil && !info.IsDir() {
			return dir, true
		}
	}
	return "", false
}

// resolve returns a loaded file, or one of the library's files.
func (u *unit) resolve(name string) (protocompile.SearchResult, error) {
	if s := u.sources[name]; s != nil {
		return protocompile.SearchResult{AST: s.tree}, nil
	}
	if strings.HasPrefix(name, "protocluster/") {
		if f, err := protoregistry.GlobalFiles.FindFileByPath(name); err == nil {
			return protocompile.SearchResult{Proto: protodesc.ToFileDescriptorProto(f)}, nil
		}
	}
	return protocompile.SearchResult{}, errors.New("cannot find " + name + "; write its path from the module's root, " +
		"or add its directory with -I")
}

// place returns the path for a plugin's output. Plugins name their output after a .proto file's
// name, and it belongs next to that file.
func (u *unit) place(output string) string {
	place, best := filepath.Join(u.roots[0], filepath.FromSlash(output)), -1
	for _, s := range u.targets {
		dir, _ := path.Split(s.name)
		rest, ok := strings.CutPrefix(output, dir)
		matched := len(dir)
		if stem := strings.TrimSuffix(s.name, ".proto"); strings.HasPrefix(output, stem) {
			matched = len(stem)
		}
		if ok && matched > best {
			place, best = filepath.Join(filepath.Dir(s.file), filepath.FromSlash(rest)), matched
		}
	}
	return place
}

// alias returns code to append to a plugin's output. The variable that holds a file's descriptor
// is named after the file, as in File_shoppb_cart_proto. If the module's code calls it by the
// path from the root directory, as in File_cart_proto, the code declares that variable too.
func (u *unit) alias(output string) string {
	for _, s := range u.targets {
		short, full := descriptorVariable(s.short), descriptorVariable(s.name)
		if output == strings.TrimSuffix(s.name, ".proto")+".pb.go" && short != full && u.module.mentions(short) {
			return fmt.Sprintf(`
// %[1]s is another name for %[2]s.
var %[1]s = func() protoreflect.FileDescriptor {
	f%[3]s_init()
	return %[2]s
}()
`, short, full, full[1:])
		}
	}
	return ""
}

// protos returns the .proto files below roots, each relative to its root.
func protos(roots []string) ([]string, error) {
	var names []string
	for _, root := range roots {
		err := fs.WalkDir(os.DirFS(root), ".", func(name string, d fs.DirEntry, err error) error {
			if err == nil && !d.IsDir() && filepath.Ext(name) == ".proto" && !ignored(d.Name()) {
				names = append(names, name)
			}
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("%s: %w", root, err)
		}
	}
	slices.Sort(names)
	return names, nil
}

// ignored reports whether the go command would ignore a file with this name, such as an
// editor's lock file.
func ignored(name string) bool { return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "_") }

// ordered returns files and their transitive imports in dependency order.
func ordered(files linker.Files) []*descriptorpb.FileDescriptorProto {
	var all []*descriptorpb.FileDescriptorProto
	seen := map[string]bool{}
	var add func(f protoreflect.FileDescriptor)
	add = func(f protoreflect.FileDescriptor) {
		if seen[f.Path()] {
			return
		}
		seen[f.Path()] = true
		imports := f.Imports()
		for i := range imports.Len() {
			add(imports.Get(i).FileDescriptor)
		}
		all = append(all, protoutil.ProtoFromFileDescriptor(f))
	}
	for _, f := range files {
		add(f)
	}
	return all
}
