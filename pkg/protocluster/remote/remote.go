package remote

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/remote/internal/link"
)

// phase is a Remote's lifecycle state. It only moves forward.
type phase uint8

const (
	fresh phase = iota
	running
	stopped
)

// A Remote connects an [actor.System] to other nodes. It is safe for concurrent use.
// Methods that do not take a context do not block.
type Remote struct {
	system   *actor.System
	config   *Config
	types    *Types
	endpoint *link.Endpoint
	spawner  *actor.PID
	gone     chan struct{} // closed when Stop finishes
	warnings *warnings

	mu    sync.Mutex
	phase phase
}

// New returns a Remote for system. Call [Remote.Start] to start it.
func New(system *actor.System, config *Config) *Remote {
	adaptive := config.Heartbeat == 0
	config = config.complete()
	types, _ := NewTypes(config.Types...) // Start reports the error
	wire.LogPanics(types, system.Logger())
	r := &Remote{system: system, config: config, types: types, gone: make(chan struct{}),
		warnings: &warnings{system: system, logged: map[string]bool{}}}
	clientCertificates := !config.Client && config.TLS != nil && link.AcceptsClientCertificates(config.TLS)
	if clientCertificates {
		system.Logger().Warn("remote: this TLS configuration cannot tell members from clients whose certificates name a member's host; " +
			"give each member one certificate for both server and client authentication, and leave InsecureSkipVerify unset")
	}
	r.endpoint = link.New(inbound{r}, link.Config{
		System: system.ID(), Cluster: config.Cluster, Client: config.Client, Types: types, TLS: config.TLS,
		Dial: config.Network.Dial, DialFilter: config.dialFilter, Services: config.Services, Lanes: config.Lanes,
		MaxMessageBytes: config.MaxMessageBytes, QueueBytes: config.QueueBytes,
		Heartbeat: config.Heartbeat, AdaptiveHeartbeat: adaptive, DeadAfter: config.DeadAfter, ClientCertificates: clientCertificates,
	})
	return r
}

// Start starts listening, unless the node is a client, and attaches the Remote to its
// system. It reports all configuration errors together, and may be called again after an
// error. ctx applies only to Start itself.
func (r *Remote) Start(ctx context.Context) error {
	errs := r.config.Validate()
	address, listener, err := r.listen(ctx)
	if errs == nil && err == nil {
		err = r.checkCertificate(address)
	}
	r.mu.Lock()
	if r.phase != fresh {
		err = errors.New("remote: already started; create a new Remote for each start")
	}
	if err = errors.Join(errs, err); err == nil {
		err = r.startSpawner()
	}
	if err != nil {
		r.mu.Unlock()
		if listener != nil {
			_ = listener.Close()
		}
		return err
	}
	r.phase = running
	r.warnings.begin()
	r.endpoint.Open(ctx)
	r.mu.Unlock()
	r.system.Attach(address, transport{r})
	if listener != nil {
		r.endpoint.Serve(listener)
	}
	return nil
}

// listen returns the node's address and, unless it is a client, a listener.
func (r *Remote) listen(ctx context.Context) (address string, l net.Listener, err error) {
	c := r.config
	if c.Client {
		return link.ClientPrefix + r.system.ID(), nil, nil
	}
	if l, err = c.listen(ctx); err != nil {
		return "", nil, err
	}
	if c.Advertised != "" {
		return c.Advertised, l, nil
	}
	_, port, err := net.SplitHostPort(l.Addr().String())
	return net.JoinHostPort(c.Host, port), l, err
}

// checkCertificate returns an error if other nodes would not accept this node at address.
func (r *Remote) checkCertificate(address string) error {
	host, _, _ := net.SplitHostPort(address) // a client's address has none
	if err := r.endpoint.CheckOwnCertificate(host); err != nil {
		return fmt.Errorf("remote: %w", err)
	}
	return nil
}

// Address returns the address at which other nodes reach this one. A client's address is
// "client-" followed by its system's ID.
func (r *Remote) Address() string { return r.system.Address() }

// Types returns the node's message codec.
func (r *Remote) Types() *Types { return r.types }

// Stop rejects new messages, flushes the messages queued for connected nodes, notifies
// those nodes, and closes all connections. It stops flushing when ctx is done or after
// [Config.DeadAfter]. Stop may be called more than once.
func (r *Remote) Stop(ctx context.Context) error {
	r.mu.Lock()
	before := r.phase
	r.phase = stopped
	r.mu.Unlock()
	switch before {
	case fresh:
		close(r.gone)
		return nil
	case stopped:
		<-r.gone
		return nil
	}
	defer close(r.gone)
	err := r.endpoint.Leave(ctx)
	if r.spawner != nil {
		err = errors.Join(err, r.system.StopAndWait(ctx, r.spawner))
	}
	r.warnings.end()
	return errors.Join(err, r.close())
}

// close closes all connections and waits for their goroutines. It gives up after
// DeadAfter, because a service handler may be stuck or may itself have called Stop.
func (r *Remote) close() error {
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		r.endpoint.Close()
	}()
	select {
	case <-closed:
		return nil
	case <-time.After(r.config.DeadAfter):
		return errors.New("remote: stopped while a service handler is still running; handlers must return when their context is canceled")
	}
}
