// Protoc-gen-go-grain is a plugin for protoc and buf that generates typed grains from the
// services in .proto files. It is used together with protoc-gen-go. See README.md.
package main

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"os"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/pluginpb"
)

const usage = `protoc-gen-go-grain generates typed grains from the services in .proto files.
It is a plugin for protoc and buf, and is used together with protoc-gen-go:

  protoc --go_out=. --go-grain_out=. --go_opt=paths=source_relative \
    --go-grain_opt=paths=source_relative cart.proto

It reads a code generator request from standard input.
`

func main() {
	flag.Usage = func() { fmt.Fprint(os.Stderr, usage) }
	flag.Parse()
	err := errors.New("unexpected arguments; see -help")
	if flag.NArg() == 0 {
		err = run(os.Stdin, os.Stdout)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "protoc-gen-go-grain:", err)
		os.Exit(1)
	}
}

// run handles one protoc request. Problems with the .proto files are reported in the
// response, not as an error.
func run(in io.Reader, out io.Writer) error {
	raw, err := io.ReadAll(in)
	if err != nil {
		return err
	}
	var request pluginpb.CodeGeneratorRequest
	if err := proto.Unmarshal(raw, &request); err != nil || len(raw) == 0 {
		return errors.New("no code generator request on standard input; run this plugin through protoc or buf (see -help)")
	}
	response, err := generate(&request)
	if err != nil {
		response = &pluginpb.CodeGeneratorResponse{Error: new(err.Error())}
	}
	raw, err = proto.Marshal(response)
	if err != nil {
		return err
	}
	_, err = out.Write(raw)
	return err
}
