package main

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	exercise "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	balance "github.com/protocluster/workshop/chapters/chapter4/17_balance"
	"github.com/protocluster/workshop/chapters/chapter4/walletlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet/wire"
)

// A host assembles the member, and executes the auditor's commands.
type host struct {
	config       wire.Config
	registryLink link
	storeLink    link
	pause        *pause
	watchdog     *watchdog

	ready  chan struct{} // closed once the fields below are set
	store  walletlab.Store
	lease  *observedLease
	member *observedMember
	node   *walletlab.Node
}

func newHost(config wire.Config) *host {
	h := &host{config: config, pause: newPause(), ready: make(chan struct{})}
	h.watchdog = &watchdog{store: &h.storeLink, pause: h.pause}
	return h
}

// run joins the cluster, and runs the node until ctx is done.
func (h *host) run(ctx context.Context) error {
	registryClient, registryErr := h.registryLink.dial(h.config.Consul)
	storeClient, storeErr := h.storeLink.dial(h.config.Consul)
	if err := errors.Join(registryErr, storeErr); err != nil {
		return err
	}
	registry := walletlab.Registry{Consul: registryClient, Prefix: h.config.Prefix + "members/"}
	h.store = walletlab.Store{Consul: storeClient, Key: h.config.Prefix + "wallets/ada", Accept: exercise.Accept}
	if h.config.Without == wallet.Version {
		h.store.Accept = func(_, _ exercise.State) bool { return true }
	}
	h.assemble()
	h.node = walletlab.NewNode(h.config.Name, registry, h.member)
	close(h.ready)

	session, err := registry.Join(ctx, h.config.Name)
	if err != nil {
		return err
	}
	emit(wire.Event{Kind: wire.Joined, Text: string(session)})
	h.node.Run(ctx, session, h.config.Size)
	return ctx.Err()
}

// assemble creates the learner's member.
func (h *host) assemble() {
	defer h.watchdog.watch("New")()
	parts := walletlab.Parts(h.store, start)
	h.lease = &observedLease{Lease: weaken(parts.Lease, h.config.Without)}
	parts.Lease = h.lease
	parts.Activate = func(ctx context.Context) (balance.Wallet, error) {
		emit(wire.Event{Kind: wire.Activated})
		return h.activate(ctx)
	}
	h.member = &observedMember{member: balance.New(h.config.Name, nil, parts), pause: h.pause, watchdog: h.watchdog}
}

func (h *host) activate(ctx context.Context) (balance.Wallet, error) {
	if h.config.Without == wallet.Saves {
		return walletlab.Activate(ctx, new(memoryStore))
	}
	return walletlab.Activate(ctx, observedStore{h.store, h.pause})
}

// execute returns the reply to c.
func (h *host) execute(ctx context.Context, c wire.Command) (reply wire.Event) {
	<-h.ready
	switch c.Op {
	case wire.Deposit:
		if h.config.Without == wallet.IDs {
			c.ID = rand.Text()
		}
		return h.serve(func(m walletlab.Member) (int64, error) { return m.Deposit(ctx, c.ID, c.Amount) })
	case wire.Balance:
		return h.serve(func(m walletlab.Member) (int64, error) { return m.Balance(ctx) })
	case wire.Reload:
		return h.serve(func(walletlab.Member) (int64, error) { return h.reload(ctx) })
	case wire.Cut:
		h.registryLink.cut.Store(true)
		h.storeLink.cut.Store(true)
	case wire.PauseAtSave, wire.PauseAtAnswer:
		h.pause.arm(c.Op)
	case wire.Resume:
		h.pause.resume()
		h.node.Do(func(walletlab.Member) {}) // waits for the paused call
	case wire.Replay:
		h.node.Do(func(walletlab.Member) {
			defer h.watchdog.watch("The lease")()
			reply.Expiries = expiries(c.History, h.config.Without)
		})
	}
	return reply
}

// serve makes a request, and returns the result along with its circumstances.
func (h *host) serve(request func(walletlab.Member) (int64, error)) (reply wire.Event) {
	h.node.Do(func(m walletlab.Member) {
		h.lease.approved = false
		failures := h.storeLink.failures.Load()
		result, err := request(m)
		reply = wire.Event{
			Balance: result,
			Error:   errorText(err),
			Refused: errors.Is(err, balance.ErrNotServing),
			Leased:  h.lease.approved,
			Healthy: time.Since(start) < h.member.mustServeUntil && h.storeLink.failures.Load() == failures,
		}
	})
	return reply
}

// reload returns the balance that the next owner would find.
func (h *host) reload(ctx context.Context) (int64, error) {
	defer h.watchdog.watch("A new activation")()
	w, err := h.activate(ctx)
	if err != nil {
		return 0, err
	}
	return w.Deposit(ctx, rand.Text(), 0)
}
