package main

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

// generator is a fake of the repository's generator. It turns the contents of one.proto
// into a Go constant, and reports a syntax error if the file starts with "!".
const generator = `package main

import ("fmt"; "os"; "strings")

func main() {
	dir := os.Args[len(os.Args)-1]
	text, err := os.ReadFile(dir + "/one.proto")
	if err == nil && strings.HasPrefix(string(text), "!") {
		fmt.Println("protogen: one.proto:1:1: syntax error")
		os.Exit(1)
	}
	if strings.HasPrefix(string(text), "//") { // no service is defined
		os.Remove(dir + "/one.pb.go")
		return
	}
	if strings.HasPrefix(string(text), "3") { // simulate a save during generation
		os.WriteFile(dir + "/one.proto", []byte("0\n"), 0o600)
	}
	if err == nil {
		err = os.WriteFile(dir + "/one.pb.go", []byte("package one\n\nconst least = " + string(text)), 0o600)
	}
	if err != nil {
		panic(err)
	}
}
`

const (
	service = "chapters/chapter9/01_one/one.proto"
	user    = "package one\n\nimport \"errors\"\n\nfunc Do(n int) error {\n\tif n < least {\n\t\treturn errors.New(\"less\")\n\t}\n\treturn nil\n}\n"
)

// writePlugins gives the workshop stand-ins for the generator's plugins.
func (l *student) writePlugins() {
	l.t.Helper()
	const program = "package main\n\nfunc main() {}\n"
	fixture.Write(l.t, l.root, "cmd/protoc-gen-go-grain/main.go", program)
	fixture.Write(l.t, l.root, "plugins/protobuf/cmd/protoc-gen-go/main.go", program)
	fixture.Write(l.t, l.root, "plugins/grpc/cmd/protoc-gen-go-grpc/main.go", program)
	fixture.Write(l.t, l.root, "plugins/go.mod", "module google.golang.org\n")
	const requirement = "\nrequire google.golang.org v0.0.0\n\nreplace google.golang.org => ./plugins\n"
	fixture.Write(l.t, l.root, "go.mod", fixture.Read(l.t, l.root, "go.mod")+requirement)
}

// withService returns a workshop in which exercise 9.1 has a .proto file.
func withService(t *testing.T) *student {
	t.Helper()
	l := workshop(t)
	l.run(2, "", "generate", "9.1").Has("has no .proto file")
	l.writePlugins()
	fixture.Write(t, l.root, "tools/protogen/main.go", generator)
	fixture.Write(t, l.root, "solutions/chapter9/01_one/one.proto", "0\n")
	fixture.Write(t, l.root, service, "// Your service.\n")
	l.run(0, "", "author", "stubs", "9.1")
	return l
}

// The tests never run against code generated from an earlier version of the .proto file.
func TestGenerate_FollowsProtoChanges(t *testing.T) {
	if testing.Short() {
		t.Skip("compiles and runs exercises")
	}
	l := withService(t)
	require.Equal(t, "// Your service.\n", fixture.Read(t, l.root, service))
	l.run(1, "", "test", "9.1").Has("Not implemented yet") // nothing has been generated yet
	require.NoFileExists(t, "chapters/chapter9/01_one/one.pb.go")

	fixture.Write(t, l.root, service, "! 0\n")
	l.run(1, "", "test", "9.1").Has("one.proto does not compile. See line 1", "syntax error")
	l.run(1, "", "generate", "9.1").Has("one.proto:1:1: syntax error")

	fixture.Write(t, l.root, service, "0\n")
	fixture.Write(t, l.root, one, user)
	l.run(0, "", "test", "9.1").Has("all 1 tests pass")
	l.run(0, "", "list").Has("done     One")

	fixture.Write(t, l.root, service, "! 0\n")
	l.run(0, "", "report", "9.1").Has("0 of 1 solved", "one.proto does not compile")
	l.run(0, "", "list").Excludes("done     One")

	fixture.Write(t, l.root, service, "2\n")
	later := time.Now().Add(time.Second) // allows for coarse file system timestamps
	require.NoError(t, os.Chtimes(service, later, later))
	l.run(0, "", "list").Has("changed  One")
	l.run(1, "", "test", "9.1").Has("Do rejected 1")
	l.run(0, "", "diff", "-yes", "9.1").Has("-2", "+0")

	l.run(0, "", "reset", "-yes", "9.1").Has("one.proto.txt")
	require.Equal(t, "// Your service.\n", fixture.Read(t, l.root, service))
	require.NoFileExists(t, "chapters/chapter9/01_one/one.pb.go")
}

func TestGenerate_SaveDuringGeneration(t *testing.T) {
	variation(t)
	l := withService(t)
	fixture.Write(t, l.root, one, user)
	fixture.Write(t, l.root, service, "3\n")
	l.run(1, "", "test", "9.1").Has("Do rejected 1")
	l.run(0, "", "test", "9.1").Has("all 1 tests pass")
}

// A restored file keeps its old modification time.
func TestGenerate_RestoredOlderProto(t *testing.T) {
	variation(t)
	l := withService(t)
	fixture.Write(t, l.root, one, user)
	fixture.Write(t, l.root, service, "0\n")
	l.run(0, "", "test", "9.1").Has("all 1 tests pass")
	fixture.Write(t, l.root, service, "2\n")
	later := time.Now().Add(time.Second)
	require.NoError(t, os.Chtimes(service, later, later))
	l.run(1, "", "test", "9.1").Has("Do rejected 1")
	fixture.Write(t, l.root, service, "0\n")
	before := time.Now().Add(-time.Hour)
	require.NoError(t, os.Chtimes(service, before, before))
	l.run(0, "", "test", "9.1").Has("all 1 tests pass")
}

func TestGenerate_ProtoRevertedToStub(t *testing.T) {
	variation(t)
	l := withService(t)
	fixture.Write(t, l.root, one, user)
	stub := fixture.Read(t, l.root, service)
	fixture.Write(t, l.root, service, "0\n")
	l.run(0, "", "test", "9.1").Has("all 1 tests pass")
	fixture.Write(t, l.root, service, stub)
	l.run(1, "", "test", "9.1").Has("undefined: least")
}

// The generator may be unavailable offline. Generated code that was committed is usable
// without it.
func TestGenerate_OfflineUsesCommittedCode(t *testing.T) {
	variation(t)
	l := withService(t)
	fixture.Write(t, l.root, "tools/protogen/main.go", "package main\n")
	fixture.Write(t, l.root, one, user)
	fixture.Write(t, l.root, service, "0\n")
	const made = "chapters/chapter9/01_one/one.pb.go"
	fixture.Write(t, l.root, made, "package one\n\nconst least = 0\n")
	later := time.Now().Add(time.Second)
	require.NoError(t, os.Chtimes(made, later, later))
	l.run(0, "", "test", "9.1").Has("failed to build the code generator", "using it as is", "all 1 tests pass")
	l.run(0, "", "report", "9.1").Has("1 of 1 solved")

	fixture.Write(t, l.root, service, "2\n")
	later = later.Add(time.Second)
	require.NoError(t, os.Chtimes(service, later, later))
	l.run(1, "", "test", "9.1").Has("failed to build the code generator").Excludes("pass")
	l.run(0, "", "report", "9.1").Has("0 of 1 solved", "Failed to generate")
	l.run(0, "", "list").Excludes("done     One")
}
