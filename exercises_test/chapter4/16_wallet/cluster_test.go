package wallet_test

import (
	"context"
	"errors"
	"fmt"
	"net/rpc"
	"os"
	"os/exec"
	"sync"
	"sync/atomic"
	"testing"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/internal/console"
	"github.com/protocluster/workshop/internal/process"
)

// Cluster is three member processes, and the service that the test's process offers them: the
// store, and the points at which they can be held.
type Cluster struct {
	store  *store
	peers  []*peer
	joined chan string // addresses

	mu    sync.Mutex
	owner *peer
	trap  *trap
}

// A peer is a member's process.
type peer struct {
	name     string
	process  *process.Process
	client   *rpc.Client
	replaced chan struct{}  // closed when the next member takes over
	calls    sync.WaitGroup // deposits that it has been sent and has not answered
	killed   atomic.Bool
}

func (p *peer) kill() {
	p.killed.Store(true)
	p.process.Kill()
}

// A trap holds a member at a point, so that a signal reaches it exactly there.
type trap struct {
	member  string
	match   func(Request) bool
	sprung  chan struct{}
	release chan struct{}
}

// spring waits until the member is held, and calls signal before it releases the member.
func (t *trap) spring(ctx context.Context, signal func() error) error {
	defer close(t.release)
	if err := await(ctx, t.sprung); err != nil {
		return err
	}
	return signal()
}

// startCluster starts the members. They are killed when the test ends.
func startCluster(ctx context.Context, t *testing.T) (*Cluster, error) {
	t.Helper()
	c := &Cluster{store: newStore(), joined: make(chan string, 1)}
	listener, err := serve(c)
	if err != nil {
		return nil, err
	}
	t.Cleanup(func() { listener.Close() })
	for _, name := range []string{"n1", "n2", "n3"} {
		p := &peer{name: name, replaced: make(chan struct{})}
		if p.process, err = startProcess(ctx, name, listener.Addr().String()); err != nil {
			return nil, err
		}
		t.Cleanup(p.process.Kill)
		select {
		case address := <-c.joined:
			if p.client, err = rpc.Dial("tcp", address); err != nil {
				return nil, err
			}
		case <-p.process.Done():
			return nil, fmt.Errorf("%s exited before it joined: %s", name, p.process.Output())
		}
		t.Cleanup(func() { p.client.Close() })
		c.peers = append(c.peers, p)
	}
	c.owner = c.peers[0]
	return c, nil
}

// startProcess runs the test binary as a member, until ctx is done at the latest.
func startProcess(ctx context.Context, name, testAddress string) (*process.Process, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, program)
	cmd.Env = append(os.Environ(), nameVariable+"="+name, testVariable+"="+testAddress)
	console.Group(cmd) // if the test dies, Unix hangs up on an orphaned group that has a paused process
	if _, err := cmd.StdinPipe(); err != nil {
		return nil, err
	}
	return process.Start(cmd)
}

func (c *Cluster) Join(r Request, _ *bool) error {
	c.joined <- r.Address
	return nil
}

func (c *Cluster) Load(r Request, data *[]byte) error {
	*data = c.store.load(r.Member)
	return nil
}

func (c *Cluster) Save(r Request, _ *bool) error {
	_, err := c.store.save(r.Member, r.Data)
	return err
}

func (c *Cluster) Reach(r Request, _ *bool) error {
	c.mu.Lock()
	t := c.trap
	if t == nil || t.member != r.Member || !t.match(r) {
		c.mu.Unlock()
		return nil
	}
	c.trap = nil
	c.mu.Unlock()
	close(t.sprung)
	<-t.release
	return nil
}

// arm sets a trap for p at the point where of its nth deposit, or else before it replies to that deposit.
func (c *Cluster) arm(p *peer, nth int, where point) *trap {
	t := &trap{member: p.name, sprung: make(chan struct{}), release: make(chan struct{})}
	t.match = func(r Request) bool {
		if r.Point == beforeDeposit {
			nth--
		}
		return nth <= 0 && (r.Point == where || r.Point == beforeReply)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trap = t
	return t
}

// failOver routes all further deposits to next, and makes the clients retry those that are unanswered.
func (c *Cluster) failOver(next *peer) {
	c.mu.Lock()
	defer c.mu.Unlock()
	close(c.owner.replaced)
	c.owner = next
}

// deposit sends d to the owner until it is acknowledged, as a client would.
func (c *Cluster) deposit(ctx context.Context, d wallet.Deposit) (int64, error) {
	for failures := 0; ; {
		c.mu.Lock()
		p, balance, answered := c.owner, new(int64), make(chan error, 1)
		p.calls.Go(func() { answered <- p.client.Call("Member.Deposit", d, balance) })
		c.mu.Unlock()
		var err error
		select {
		case err = <-answered:
		case <-p.replaced:
			continue
		case <-ctx.Done():
			return 0, context.Cause(ctx)
		}
		switch _, refused := errors.AsType[rpc.ServerError](err); {
		case err == nil:
			return *balance, nil
		case refused:
			if failures++; failures == maxAttempts {
				return 0, fmt.Errorf("%s failed %d times, the last time on %s: %w", d.ID, failures, p.name, err)
			}
		default: // the connection is gone
			select {
			case <-p.replaced:
			case <-ctx.Done():
				return 0, context.Cause(ctx)
			}
		}
	}
}
