package main

import (
	"bytes"
	"context"
	"errors"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/pluginpb"
)

// runPlugin runs a plugin and returns the files it generates.
func runPlugin(ctx context.Context, plugin string, request *pluginpb.CodeGeneratorRequest) ([]*pluginpb.CodeGeneratorResponse_File, error) {
	in, err := proto.Marshal(request)
	if err != nil {
		return nil, err
	}
	var stdout bytes.Buffer
	cmd := command(ctx, plugin)
	cmd.Stdin, cmd.Stdout, cmd.Stderr = bytes.NewReader(in), &stdout, os.Stderr
	if err := cmd.Run(); errors.Is(err, exec.ErrNotFound) {
		return nil, errors.New("plugin not found; add it to your module with go get -tool")
	} else if err != nil {
		return nil, err
	}
	var response pluginpb.CodeGeneratorResponse
	if err := proto.Unmarshal(stdout.Bytes(), &response); err != nil {
		return nil, err
	}
	if response.Error != nil {
		return nil, errors.New(response.GetError())
	}
	return response.GetFile(), nil
}

// command returns the command that runs plugin. It prefers a plugin next to this program,
// then a tool of the current module, and then a program in PATH.
func command(ctx context.Context, plugin string) *exec.Cmd {
	if self, err := os.Executable(); err == nil {
		// LookPath adds .exe on Windows
		if beside, err := exec.LookPath(filepath.Join(filepath.Dir(self), plugin)); err == nil {
			return exec.CommandContext(ctx, beside)
		}
	}
	tools, _ := exec.CommandContext(ctx, "go", "list", "-find", "tool").Output() // there may be no module
	for tool := range strings.FieldsSeq(string(tools)) {
		if path.Base(tool) == plugin {
			return exec.CommandContext(ctx, "go", "tool", tool)
		}
	}
	return exec.CommandContext(ctx, plugin)
}
