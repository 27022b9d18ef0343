//go:build integration

package integration_test

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// These kinds persist a wallet. They differ in how they save it.
const (
	walletKind        = "wallet"
	batchedWalletKind = "batched-wallet"
	journalWalletKind = "journal-wallet"
)

const openingBalance = 1000

// A transfer moves money between two wallets. It is both the caller's request to From and
// the message that From posts to To.
type transfer struct {
	Number   int64 // unique
	From, To cluster.Identity
	Cents    int64
}

// A receipt is the reply to a transfer.
type receipt struct {
	Declined bool // the balance was too low
	Place    int  // index of the transfer in the sender's history
}

// A wallet does nothing to detect duplicates, so they show up in its history.
type wallet struct {
	Gained  int64 // balance minus openingBalance
	History []int64
}

// A walletEntry is a change to a wallet.
type walletEntry struct{ Number, Cents int64 }

func (w *wallet) apply(e *walletEntry) {
	w.Gained += e.Cents
	w.History = append(w.History, e.Number)
}

func walletKinds(store state.Store) []cluster.Kind {
	direct := walletProps(func(ctx actor.Context, e *walletEntry) { state.Of[wallet](ctx).apply(e) })
	journaled := walletProps(func(ctx actor.Context, e *walletEntry) { state.Raise(ctx, e) })
	keep, deduplicate := state.Keep(store, state.Type[wallet]{}), state.Deduplicate(time.Hour)
	journal := state.KeepJournal(store, state.Journal[wallet, walletEntry]{Apply: (*wallet).apply, Every: 10})
	return []cluster.Kind{
		cluster.NewKind(walletKind, direct, keep, deduplicate),
		cluster.NewKind(batchedWalletKind, direct, keep, deduplicate, state.BatchCommits()),
		cluster.NewKind(journalWalletKind, journaled, journal, deduplicate, state.BatchCommits()),
	}
}

// walletProps returns the Props of a wallet that changes its state by calling record.
func walletProps(record func(actor.Context, *walletEntry)) *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		t, ok := ctx.Message().(*transfer)
		if !ok {
			return
		}
		self, _ := cluster.IdentityOf(ctx)
		switch w := state.Of[wallet](ctx); {
		case self == t.To:
			record(ctx, &walletEntry{t.Number, t.Cents})
		case openingBalance+w.Gained < t.Cents:
			ctx.Respond(&receipt{Declined: true})
		default:
			place := len(w.History)
			record(ctx, &walletEntry{t.Number, -t.Cents})
			state.Post(ctx, t.To, t)
			ctx.Respond(&receipt{Place: place})
		}
	})
}

// readWallet loads a wallet's stored state and applies the events that follow it.
func readWallet(t testing.TB, store state.Store, id cluster.Identity) (w wallet) {
	t.Helper()
	for _, event := range readStored(t, store, id, &w) {
		var e walletEntry
		require.NoError(t, json.Unmarshal(event.JSON, &e))
		w.apply(&e)
	}
	return w
}
