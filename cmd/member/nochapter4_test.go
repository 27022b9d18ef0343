//go:build !chapter4

package main

import (
	"io"
	"strings"
	"testing"
)

func TestConfig_Chapter4NotBuiltIn(t *testing.T) {
	args := []string{"-lookup", "chapter4"}
	if err := run(t.Context(), args, io.Discard); err == nil || !strings.Contains(err.Error(), "go build -tags=chapter4 ./cmd/member") {
		t.Errorf("error = %v, want one that gives the build command", err)
	}
}
