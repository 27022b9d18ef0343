//go:build integration

package integration_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

const (
	payers  = 16
	wallets = 9 // per round; so few that requests queue up and form batches

	// transferTimeout outlasts every fault and the recovery from it.
	transferTimeout = 3 * waitTimeout
)

func walletOf(round, i int) cluster.Identity {
	kind := [...]string{walletKind, batchedWalletKind, journalWalletKind}[i%3]
	return cluster.Identity{Kind: kind, Identity: fmt.Sprintf("%d-%d", round, i)}
}

// A transferResult records a transfer and its outcome.
type transferResult struct {
	transfer
	receipt

	repeated bool // the caller sent the request twice
	err      error
}

// transfer moves money between two of the round's wallets. Half of the transfers rely on
// the key that the cluster generates. The others have their own key and are sent twice,
// first with a timeout so short that the caller often abandons the request.
func (o *stateRun) transfer(round int) {
	pair := o.traffic.Perm(wallets)
	t := transfer{Number: o.traffic.Int64(), From: walletOf(round, pair[0]), To: walletOf(round, pair[1]), Cents: 1 + o.traffic.Int64N(200)}
	request := func(timeout time.Duration, opts ...cluster.CallOption) (*receipt, error) {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(o.Context()), timeout)
		defer cancel()
		for { // the cluster retries unknown outcomes, but not an activation that cannot load its state
			reply, err := cluster.Request[*receipt](ctx, o.node, t.From, &t, opts...)
			if !errors.Is(err, actor.ErrNotDelivered) || !background.Sleep(ctx, 100*time.Millisecond) {
				return reply, err
			}
		}
	}
	result := transferResult{transfer: t, repeated: o.traffic.IntN(2) == 0}
	var key []cluster.CallOption
	var first, last *receipt
	if result.repeated {
		key = append(key, cluster.WithIdempotencyKey(fmt.Sprint(t.Number)))
		first, _ = request(time.Duration(o.traffic.ExpFloat64()*float64(20*time.Millisecond)), key...) // nil if abandoned
	}
	if last, result.err = request(transferTimeout, key...); result.err == nil {
		result.receipt = *last
		if first != nil && *first != *last {
			o.Errorf("transfer %v: the repeated request returned %+v, want %+v", t, *last, *first)
		}
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.transfers = append(o.transfers, result)
}

// awaitOutbox waits for the outbox to drain, and returns the number of messages left.
func (o *stateRun) awaitOutbox() (left int) {
	o.Helper()
	db, err := o.database.open()
	require.NoError(o, err)
	defer db.Close()
	ctx, cancel := context.WithTimeout(o.Context(), 2*time.Minute)
	defer cancel()
	for {
		require.NoError(o, db.QueryRowContext(o.Context(), "SELECT count(*) FROM grain_outbox").Scan(&left))
		if left == 0 || !background.Sleep(ctx, 100*time.Millisecond) {
			return left
		}
	}
}

// verifyTransfers compares the outcomes of the transfers with the stored wallets.
// undelivered is the number of messages left in the outbox.
func (o *stateRun) verifyTransfers(store state.Store, undelivered int) {
	o.Helper()
	stored, total := o.readWallets(store)
	var applied, declined, repeated, wrong, undone, unknown int
	var accepted []transferResult
	for _, t := range o.transfers {
		from := stored[t.From].History
		debits, credits := count(from, t.Number), count(stored[t.To].History, t.Number)
		if t.repeated {
			repeated++
		}
		switch {
		case errors.Is(t.err, actor.ErrNotDelivered):
			undone++
		case t.err != nil:
			unknown++
		case t.Declined && debits == 0 && credits == 0:
			declined++
		case !t.Declined && debits == 1 && credits == 1 && slices.Index(from, t.Number) == t.Place:
			applied++
			accepted = append(accepted, t)
		default:
			wrong++
			o.Errorf("transfer %v returned %+v, but was debited %d times (first at index %d) and credited %d times",
				t.transfer, t.receipt, debits, slices.Index(from, t.Number), credits)
		}
		if t.err != nil {
			o.Errorf("transfer %v failed, and was debited %d times and credited %d times: %v", t.transfer, debits, credits, t.err)
		}
	}
	o.verifyOrder(accepted, stored)
	want := int64(len(stored) * openingBalance)
	o.Logf("%s: %d transfers (%d sent twice): %d applied exactly once, %d declined, %d lost or duplicated, %d not executed, "+
		"%d with unknown outcome; %d of %d cents in %d wallets; %d messages left in the outbox",
		o.Name(), len(o.transfers), repeated, applied, declined, wrong, undone, unknown, total, want, len(stored), undelivered)
	require.Equal(o, want, total, "total balance")
	require.Zero(o, undelivered, "messages left in the outbox")
	require.Greater(o, applied, len(o.transfers)/4)
}

// readWallets returns the wallets that took part in a transfer, and their total balance.
func (o *stateRun) readWallets(store state.Store) (stored map[cluster.Identity]wallet, total int64) {
	o.Helper()
	stored = make(map[cluster.Identity]wallet)
	for _, t := range o.transfers {
		for _, id := range []cluster.Identity{t.From, t.To} {
			if _, ok := stored[id]; !ok {
				stored[id] = readWallet(o, store, id)
				total += openingBalance + stored[id].Gained
			}
		}
	}
	return stored, total
}

// verifyOrder checks that the transfers from one wallet to another were credited in the
// order in which they were debited.
func (o *stateRun) verifyOrder(accepted []transferResult, stored map[cluster.Identity]wallet) {
	o.Helper()
	slices.SortFunc(accepted, func(a, b transferResult) int { return a.Place - b.Place })
	latest := make(map[[2]cluster.Identity]int)
	for _, t := range accepted {
		pair, place := [2]cluster.Identity{t.From, t.To}, slices.Index(stored[t.To].History, t.Number)
		if place < latest[pair] {
			o.Errorf("transfer %v overtook an earlier transfer between the same wallets", t.transfer)
		}
		latest[pair] = place
	}
}
