//go:build parts

package main

import (
	"context"
	"crypto/rand"

	wallet "github.com/protocluster/workshop/chapters/chapter4/16_wallet"
	"github.com/protocluster/workshop/chapters/chapter4/walletlab/consulstore"
	"github.com/protocluster/workshop/internal/labmember"
	"github.com/protocluster/workshop/internal/wholewire"
)

// A consulWallet is Ada's wallet, with its state in a key of Consul.
type consulWallet struct {
	lab      *labmember.Process
	link     labmember.Link
	store    consulstore.Store
	observed labmember.ObservedStore[wallet.State]
}

func openWallet(lab *labmember.Process, consul, key string) (walletHost, error) {
	w := &consulWallet{lab: lab}
	client, err := w.link.Dial(consul)
	if err != nil {
		return nil, err
	}

	w.store = consulstore.Store{Consul: client, Key: key, Accept: wallet.Accept}
	w.observed.Store = w.store
	w.observed.Process = lab
	return w, nil
}

func (w *consulWallet) newAdapter() depositor { return &adapter{consulWallet: w} }

// reload activates a wallet on a copy of the stored state, so that it changes nothing for the actor.
func (w *consulWallet) reload(ctx context.Context) wholewire.Event {
	return w.reply(func() (int64, error) {
		state, err := w.store.Load(ctx)
		if err != nil {
			return 0, err
		}
		fresh, err := wallet.Activate(ctx, &labmember.MemoryStore[wallet.State]{State: state})
		if err != nil {
			return 0, err
		}
		return fresh.Deposit(ctx, wallet.Deposit{ID: rand.Text()})
	})
}

// reply turns the results of a request into a reply, because an actor never fails.
func (w *consulWallet) reply(request func() (int64, error)) wholewire.Event {
	failures := w.link.Failures()
	balance, err := request()
	return wholewire.Event{Host: w.lab.Name, Balance: balance, Error: labmember.ErrorText(err), Healthy: w.link.Failures() == failures}
}

// An adapter lets an actor of your member run your Wallet. It adds no protection: the version check is your Accept, and
// the retries are Ada's.
type adapter struct {
	*consulWallet

	active *wallet.Wallet // nil before the first deposit, and after an error
}

func (a *adapter) deposit(ctx context.Context, c wholewire.Command) wholewire.Event {
	a.observed.BeginRequest()
	reply := a.reply(func() (int64, error) { return a.apply(ctx, wallet.Deposit{ID: c.DepositID, Amount: c.Amount}) })
	if reply.Error != "" {
		a.active = nil // its memory may differ from the store
		return reply
	}

	a.lab.Report(wholewire.Event{Kind: wholewire.Deposited, Text: c.DepositID})
	a.lab.Reach(wholewire.AtSave) // for a wallet that doesn't save
	return reply
}

func (a *adapter) apply(ctx context.Context, d wallet.Deposit) (balance int64, err error) {
	if a.active == nil {
		a.lab.Report(wholewire.Event{Kind: wholewire.Activated})
		a.active, err = wallet.Activate(ctx, &a.observed)
		if err != nil {
			return 0, err
		}
	}
	return a.active.Deposit(ctx, d)
}
