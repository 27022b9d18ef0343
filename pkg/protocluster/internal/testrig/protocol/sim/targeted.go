package sim

import (
	"fmt"
	"reflect"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// This file has targeted faults: scenarios that the protocol was designed for, but that
// random faults rarely produce.

// stale stops a machine from learning of new views, but leaves its other traffic intact.
func stale(n *nemesis) (string, func()) {
	m := n.rng.IntN(maxMachines)
	store := n.net.cut(m, toStore)
	n.net.unseen[m]++
	return fmt.Sprintf("machine %c loses the store and receives no views", 'a'+m), func() {
		store()
		n.net.unseen[m]--
	}
}

// mute drops all messages of one type that are sent to a machine.
func mute(n *nemesis) (string, func()) {
	m, t := n.rng.IntN(maxMachines), n.rng.IntN(messageTypes)
	n.net.muted[m][t]++
	return fmt.Sprintf("machine %c receives no %T messages", 'a'+m, exemplars[t]), func() { n.net.muted[m][t]-- }
}

const messageTypes = 7

//nolint:gochecknoglobals // a constant table
var exemplars = [messageTypes]sealedview.Message{
	sealedview.Renew{}, sealedview.Grant{}, sealedview.Exclude{}, sealedview.Excluded{},
	sealedview.ViewUpdate{}, sealedview.Barrier{}, sealedview.BarrierAck{},
}

// messageType returns the index of m's type in exemplars, or messageTypes if it is not
// listed.
func messageType(m sealedview.Message) int {
	for i, e := range exemplars {
		if reflect.TypeOf(e) == reflect.TypeOf(m) {
			return i
		}
	}
	return messageTypes
}

// readOnly revokes some machines' write access to the store.
func readOnly(n *nemesis) (string, func()) {
	some := n.rng.Uint32()
	n.store.refused |= some
	return fmt.Sprintf("machines %09b lose write access to the store", some&(1<<maxMachines-1)), func() { n.store.refused = 0 }
}

// exile partitions some machines from the others, and takes away their access or write
// access to the store, for long enough to allow an override.
func exile(n *nemesis) (string, func()) {
	some := n.rng.Uint32()
	end := n.net.partition(func(m int) bool { return some>>m&1 == 1 })
	ends := []func(){end}
	if n.rng.IntN(2) == 0 {
		for m := range maxMachines {
			if some>>m&1 == 1 {
				ends = append(ends, n.net.cut(m, toStore))
			}
		}
	} else {
		n.store.refused |= some
		ends = append(ends, func() { n.store.refused = 0 })
	}
	p := &n.plan.params
	n.later(p.Stale()+10*p.Lease+n.within(5*time.Second), endAll(ends))
	return fmt.Sprintf("machines %09b are partitioned and lose some or all access to the store", some&(1<<maxMachines-1)), nil
}

// wave starts many machines at once.
func wave(n *nemesis) (string, func()) {
	for m := range maxMachines {
		if n.procs.running[m] == nil && n.rng.IntN(4) > 0 {
			n.push(event{at: n.now + n.within(20*time.Millisecond), kind: start, from: int32(m)})
		}
	}
	return "many machines start", nil
}
