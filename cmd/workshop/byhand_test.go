package main

import (
	"context"
	"fmt"
	"net"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/internal/markdown"
	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/process"
	"github.com/protocluster/workshop/internal/soak"
)

// This test runs the commands in the lesson of From scratch, with the reference solution and on free ports.
func TestByHand_TheOtherMemberTakesOver(t *testing.T) {
	if !soak.Long() {
		t.Skip("waits for a session to expire")
	}
	if _, err := exec.LookPath("curl"); err != nil {
		t.Skip(err)
	}
	t.Chdir("../..")
	free, err := ports.Free(t.Context(), 3)
	require.NoError(t, err)
	address := func(i int) string { return fmt.Sprint("127.0.0.1:", free[i]) }
	text := strings.NewReplacer(
		"/fakeconsul", "/fakeconsul -listen "+address(0),
		"chapters/chapter4/18_scratch", "solutions/chapter4/18_scratch -consul "+address(0),
		"127.0.0.1:8081", address(1), "127.0.0.1:8082", address(2), `"`, "",
	).Replace(markdown.SectionText(fixture.Read(t, ".", "chapters/chapter4/18_scratch/README.md"), "Run it by hand"))
	var commands []*exec.Cmd
	for _, line := range regexp.MustCompile(`(?m)^(go run|curl) .*`).FindAllString(text, -1) {
		words := strings.Fields(line)
		commands = append(commands, exec.CommandContext(t.Context(), words[0], words[1:]...))
	}
	require.Len(t, commands, 5)
	consul, n1, deposit, n2, balance := commands[0], commands[1], commands[2], commands[3], commands[4]
	printsTen := func(curl *exec.Cmd) {
		out, err := curl.Output()
		require.NoError(t, err, curl)
		require.Equal(t, "10\n", string(out), curl)
	}

	startListening(t, consul, address(0))
	owner := startListening(t, n1, address(1))
	printsTen(deposit)
	startListening(t, n2, address(2))
	owner.Kill()
	printsTen(balance)
}

// startListening runs cmd until the test ends, and waits until it listens on address.
func startListening(t *testing.T, cmd *exec.Cmd, address string) *process.Process {
	t.Helper()
	p, err := process.StartTree(cmd)
	require.NoError(t, err)
	t.Cleanup(p.Kill)
	require.NoError(t, p.Await(t.Context(), func(ctx context.Context) bool {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		return err == nil && conn.Close() == nil
	}))
	return p
}
