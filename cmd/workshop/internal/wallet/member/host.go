package main

import (
	"context"
	"crypto/rand"
	"errors"
	"time"

	exercise "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	balance "github.com/protocluster/workshop/chapters/chapter4/17_balance"
	"github.com/protocluster/workshop/chapters/chapter4/walletlab"
	"github.com/protocluster/workshop/chapters/chapter4/walletlab/consulstore"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/internal/labmember"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A host assembles the member, and executes the director's commands.
type host struct {
	lab          *labmember.Process
	setup        wholewire.Setup
	registryLink labmember.Link
	storeLink    labmember.Link

	ready  chan struct{} // closed once the fields below are set
	store  *labmember.ObservedStore[exercise.State]
	lease  *observedLease
	member *observedMember
	node   *walletlab.Node
}

func (h *host) without() wallet.Repair { return wallet.Repair(h.setup.Without) }

// run joins the cluster, and runs the node until ctx is done.
func (h *host) run(ctx context.Context, consul string) error {
	registryClient, registryErr := h.registryLink.Dial(consul)
	storeClient, storeErr := h.storeLink.Dial(consul)
	if err := errors.Join(registryErr, storeErr); err != nil {
		return err
	}

	registry := walletlab.Registry{Consul: registryClient, Prefix: h.setup.Cluster + "/members/"}
	store := consulstore.Store{Consul: storeClient, Key: h.setup.Cluster + "/wallets/ada", Accept: exercise.Accept}
	if h.without() == wallet.Version {
		store.Accept = func(_, _ exercise.State) bool { return true }
	}
	h.store = &labmember.ObservedStore[exercise.State]{Store: store, Process: h.lab}
	h.assemble()
	h.node = walletlab.NewNode(h.lab.Name, registry, h.member)
	close(h.ready)

	session, err := registry.Join(ctx, h.lab.Name)
	if err != nil {
		return err
	}
	h.lab.Report(wholewire.Event{Kind: wholewire.Joined, Text: string(session)})
	h.node.Run(ctx, session, h.setup.Size)
	return ctx.Err()
}

// assemble creates the learner's member.
func (h *host) assemble() {
	parts := walletlab.Parts(h.store, h.lab.Began)
	h.lease = &observedLease{Lease: weaken(parts.Lease, h.without())}
	parts.Lease = h.lease
	parts.Activate = func(ctx context.Context) (balance.Wallet, error) {
		h.lab.Report(wholewire.Event{Kind: wholewire.Activated})
		return h.activate(ctx)
	}
	h.member = &observedMember{Member: balance.New(h.lab.Name, nil, parts), lab: h.lab}
}

func (h *host) activate(ctx context.Context) (balance.Wallet, error) {
	if h.without() == wallet.Saves {
		return walletlab.Activate(ctx, new(labmember.MemoryStore[exercise.State]))
	}
	return walletlab.Activate(ctx, h.store)
}

// obey begins to carry out c.
func (h *host) obey(ctx context.Context, c wholewire.Command) {
	if c.Verb == wholewire.Cut {
		h.registryLink.Cut()
		h.storeLink.Cut()
		h.lab.Report(wholewire.Event{Kind: wholewire.CutOff})
		return
	}
	go func() { h.lab.Reply(c, h.execute(ctx, c)) }() // a paused request must not hold up Resume
}

// execute returns the reply to a request.
func (h *host) execute(ctx context.Context, c wholewire.Command) (reply wholewire.Event) {
	<-h.ready
	switch c.Verb {
	case wholewire.Deposit:
		if h.without() == wallet.IDs {
			c.DepositID = rand.Text()
		}
		return h.serve(func(m walletlab.Member) (int64, error) { return m.Deposit(ctx, c.DepositID, c.Amount) })
	case wholewire.Balance:
		return h.serve(func(m walletlab.Member) (int64, error) { return m.Balance(ctx) })
	case wholewire.Reload:
		return h.serve(func(walletlab.Member) (int64, error) { return h.reload(ctx) })
	case wholewire.Replay:
		h.node.Do(func(walletlab.Member) { reply.Expiries = expiries(c.History, h.without()) })
	}
	return reply
}

// serve makes a request, and returns the result along with its circumstances.
func (h *host) serve(request func(walletlab.Member) (int64, error)) (reply wholewire.Event) {
	h.node.Do(func(m walletlab.Member) {
		h.lease.approved = false
		h.store.BeginRequest()
		failures := h.storeLink.Failures()

		result, err := request(m)
		reply = wholewire.Event{
			Host:    h.lab.Name,
			Balance: result,
			Error:   labmember.ErrorText(err),
			Refused: errors.Is(err, balance.ErrNotServing),
			Leased:  h.lease.approved,
			Healthy: time.Since(h.lab.Began) < h.member.mustServeUntil && h.storeLink.Failures() == failures,
		}
	})
	return reply
}

// reload returns the balance that the next owner would find.
func (h *host) reload(ctx context.Context) (int64, error) {
	w, err := h.activate(ctx)
	if err != nil {
		return 0, err
	}
	return w.Deposit(ctx, rand.Text(), 0)
}
