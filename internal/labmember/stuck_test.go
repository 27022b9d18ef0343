package labmember

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestPartCalls_FindsOnlyCallsThatAreInAPart(t *testing.T) {
	frame := func(function, file string) string {
		dir, _, _ := strings.Cut(file, "/")
		return fmt.Sprintf("example.com/w/chapters/chapter4/%s.%s(0x1, {0x2})\n\tC:/my workshop/chapters/chapter4/%s +0x1d\n", dir, function, file)
	}
	const (
		lock      = "sync.(*Mutex).Lock(...)\n\t/go/src/sync/mutex.go:46\n"
		paused    = "example.com/w/internal/labmember.(*ObservedStore[...]).Save(0x1)\n\t/w/internal/labmember/store.go:9 +0x1\n"
		byMember  = "created by example.com/w/chapters/chapter4/parts.Config.Start in goroutine 1\n\t/w/chapters/chapter4/parts/member.go:9 +0x1\n"
		byLocator = "created by example.com/w/chapters/chapter4/04_lookup.New in goroutine 1\n\t/w/chapters/chapter4/04_lookup/lookup.go:9 +0x1\n"
	)
	member := frame("(*Member).Call", "parts/member.go:1")
	deposit := frame("(*Wallet).Deposit", "16_wallet/wallet.go:8") + frame("(*Node).Do", "walletlab/node.go:1")
	run := frame("(*Passivator).Run", "07_eviction/eviction.go:5")

	stacks := []string{
		"goroutine 1 [sync.Mutex.Lock]:\n" + lock + frame("(*Gate).Admit", "06_failover/my gate.go:7") + member,
		"goroutine 2 [runnable]:\n" + frame("(*Passivator).sweep", "07_eviction/eviction.go:8") + run + byMember,
		"goroutine 3 [select]:\n" + run + byMember,
		"goroutine 4 [select]:\n" + frame("lookupNode.Ask", "parts/member.go:2") + frame("(*Locator).Locate", "04_lookup/lookup.go:3") + member,
		"goroutine 5 [select]:\n" + frame("(*Locator).loop", "04_lookup/lookup.go:4") + byLocator,
		"goroutine 6 [select]:\n" + frame("(*Member).Call", "20_wiring/wiring.go:6") + member,
		"goroutine 7 [runnable]:\n" + frame("(*Member).Call", "20_wiring/wiring.go:7") + member,
		"goroutine 8 [select]:\n" + frame("Store.Save", "walletlab/consulstore/store.go:1") + deposit,
		"goroutine 9 [sync.RWMutex.RLock]:\n" + paused + deposit,
		"goroutine 10 [runnable]:\n" + frame("Accept", "16_wallet/wallet.go:9") + paused + deposit,
	}
	assert.Equal(t, map[string]partCall{
		"goroutine 1":  {"(*Gate).Admit", "chapters/chapter4/06_failover/my gate.go:7"},
		"goroutine 2":  {"(*Passivator).sweep", "chapters/chapter4/07_eviction/eviction.go:8"},
		"goroutine 7":  {"(*Member).Call", "chapters/chapter4/20_wiring/wiring.go:7"},
		"goroutine 10": {"Accept", "chapters/chapter4/16_wallet/wallet.go:9"},
	}, partCalls(strings.Join(stacks, "\n")))
}
