package remote_test

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/internal/process/processtest"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

const (
	peerEnv = "REMOTE_TEST_PEER"
	run     = 1000 // messages per acknowledgment
)

// peer is a node in a child process that runs this test binary. It serves the actors echo
// and sink and the streams of rawDesc.
type peer struct {
	*processtest.Process

	address string
}

// at returns the PID of an actor on p.
func (p *peer) at(id string) *actor.PID { return actor.NewPID(p.address, id) }

// startPeer starts a peer that exits no later than the test. The child process runs
// TestBetweenProcesses.
func startPeer(t testing.TB) *peer {
	t.Helper()
	cmd := exec.Command(os.Args[0], "-test.run=^TestBetweenProcesses$")
	cmd.Env, cmd.Stderr = append(os.Environ(), peerEnv+"=1"), os.Stderr
	if _, err := cmd.StdinPipe(); err != nil { // it closes if this process dies
		t.Fatal(err)
	}
	child := processtest.Start(t, cmd)
	return &peer{child, child.Expect(t.Context(), `address (\S+)\n`)[1]}
}

// servePeer runs a peer until its standard input is closed.
func servePeer(t *testing.T) {
	t.Helper()
	n := start(t, remote.Configure("127.0.0.1", 0, remote.WithService(&rawDesc, rawServer{})))
	n.echo(t, "echo")
	n.sink(t, "sink")
	fmt.Println("address", n.Address())
	_, _ = io.Copy(io.Discard, os.Stdin)
}

// sink starts an actor that acknowledges each run of in-order messages. The first four
// bytes of a message hold its sequence number, starting at 0.
func (n *node) sink(t testing.TB, name string) {
	t.Helper()
	next := map[string]uint32{}
	n.spawn(t, name, func(ctx actor.Context) {
		m, ok := ctx.Message().(*wrapperspb.BytesValue)
		if !ok {
			return
		}
		from := ctx.Sender().String()
		if number(m) != next[from] {
			ctx.Respond("lost or reordered")
			return
		}
		if next[from]++; next[from]%run == 0 {
			ctx.Respond("a run")
		}
	})
}
