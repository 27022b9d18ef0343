package processes

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	codec "github.com/protocluster/workshop/chapters/chapter3/01_codec"
	once "github.com/protocluster/workshop/chapters/chapter3/05_once"
	remotespawn "github.com/protocluster/workshop/chapters/chapter3/06_remotespawn"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
)

type (
	// Config is an alias for [remote.Config]. Only the fields Host, Port, Network, Kinds,
	// Types, Heartbeat and DeadAfter are used.
	Config = remote.Config
	// Option is an alias for [remote.Option].
	Option = remote.Option
	// Instance is an alias for [remote.Instance].
	Instance = remote.Instance
)

// Configure returns the Config for a node that listens on host and port. Port 0 selects a
// free port.
func Configure(host string, port int, opts ...Option) *Config {
	return remote.Configure(host, port, opts...)
}

// WithTypes registers the types of values. Type names must be unique, even across
// packages.
func WithTypes(values ...any) Option { return remote.WithTypes(values...) }

// WithKinds sets the kinds that other nodes may spawn on this one.
func WithKinds(kinds map[string]*actor.Props) Option { return remote.WithKinds(kinds) }

// Remote connects an actor system to the network. It is safe for concurrent use.
type Remote struct {
	system    *actor.System
	config    Config
	types     *codec.Registry
	client    *once.Client
	address   string // set by Start
	activator *actor.PID

	ctx     context.Context //nolint:containedctx // governs all goroutines; canceled by Stop
	end     context.CancelFunc
	running sync.WaitGroup

	mu      sync.Mutex
	peers   map[string]*peer      // keyed by address; guarded by mu
	accepts map[net.Conn]struct{} // incoming connections; guarded by mu
}

// Defaults for Config.
const (
	heartbeat = 100 * time.Millisecond
	deadAfter = time.Second
)

// New returns a Remote for system. Call [Remote.Start] to connect it.
func New(system *actor.System, config *Config) *Remote {
	r := &Remote{system: system, config: *config, peers: map[string]*peer{}, accepts: map[net.Conn]struct{}{}}
	if r.config.Network == nil {
		r.config.Network = remote.TCP{}
	}
	r.config.Heartbeat = cmp.Or(r.config.Heartbeat, heartbeat)
	r.config.DeadAfter = cmp.Or(r.config.DeadAfter, deadAfter)
	r.client = once.NewClient(system.ID(), r.try)
	return r
}

// Start starts listening and gives the system its address. It must be called only once.
// The context applies only to starting.
func (r *Remote) Start(ctx context.Context) error {
	if err := Ready(); err != nil {
		return err
	}
	types, err := newTypes(r.config.Types)
	if err != nil {
		return err
	}
	listener, err := r.config.Network.Listen(ctx, net.JoinHostPort(r.config.Host, strconv.Itoa(r.config.Port)))
	if err != nil {
		return fmt.Errorf("processes: %w", err)
	}
	r.types, r.address = types, listener.Addr().String()
	r.ctx, r.end = context.WithCancel(context.WithoutCancel(ctx))
	r.system.Attach(r.address, r)
	if r.activator, err = r.system.SpawnNamed(r.activatorProps(), activatorName); err != nil {
		r.end()
		return errors.Join(err, listener.Close())
	}
	context.AfterFunc(r.ctx, func() { _ = listener.Close() })
	r.running.Go(func() { r.accept(listener) })
	r.running.Go(r.heartbeatLoop)
	return nil
}

// Address returns the address at which other nodes reach this one.
func (r *Remote) Address() string { return r.address }

// Stop closes every connection and waits until all goroutines have exited or ctx is done.
// Messages in flight are lost.
func (r *Remote) Stop(ctx context.Context) error {
	if r.ctx == nil {
		return nil // never started
	}
	r.mu.Lock()
	r.end()
	for conn := range r.accepts {
		_ = conn.Close()
	}
	r.mu.Unlock()
	r.system.Stop(r.activator)
	ended := make(chan struct{})
	go func() { // exits after all the others
		r.running.Wait()
		close(ended)
	}()
	select {
	case <-ended:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("processes: waiting for goroutines to exit: %w", ctx.Err())
	}
}

// start runs f in a goroutine that Stop waits for. It fails if Stop has already been
// called.
func (r *Remote) start(f func()) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ctx.Err() != nil {
		return fmt.Errorf("processes: %w", actor.ErrStopped)
	}
	r.running.Go(f)
	return nil
}

// Spawn starts an actor on any node, including this one, and returns its PID. It retries
// until it gets a reply or ctx is done, and starts at most one actor.
func (r *Remote) Spawn(ctx context.Context, i Instance) (*actor.PID, error) {
	reply, err := r.Do(ctx, actor.NewPID(i.Address, activatorName), remotespawn.Request{Kind: i.Kind, Name: i.Name})
	pid, ok := reply.(*actor.PID)
	if err == nil && !ok {
		err = fmt.Errorf("reply has type %T, want a PID", reply)
	}
	if err != nil {
		return nil, fmt.Errorf("processes: spawn %q at %s: %w", i.Kind, i.Address, err)
	}
	return pid, nil
}

// activatorName is the ID of the actor that handles spawn requests from other nodes.
const activatorName = "remote"

func (r *Remote) activatorProps() *actor.Props {
	activator := remotespawn.New(r.address, r.system, r.config.Kinds)
	return actor.PropsFromFunc(func(ctx actor.Context) {
		request, ok := ctx.Message().(remotespawn.Request)
		if !ok {
			return
		}
		if pid, err := activator.Spawn(request); err != nil {
			ctx.Respond(err)
		} else {
			ctx.Respond(pid)
		}
	})
}
