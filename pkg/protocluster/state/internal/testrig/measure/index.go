package measure

import (
	"fmt"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/state"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// Indexes reports the throughput of saves relative to a database without indexes: of a kind that has no index although
// another kind does, and of a kind with one index whose key is kept, changed or claimed by every save. The cases take
// turns, so that they see the same noise. The function open returns an empty store.
func Indexes(b *testing.B, callers int, open func() driver.Store) {
	b.Helper()
	const unique, notUnique = true, false
	indexed := func(unique bool, key func(a *account) string) func(caller, i int) error {
		return startAccounts(b, open(), callers, state.WithIndex(state.Index[account, string]{Kind: "account", Name: "key", Unique: unique,
			Keys: func(a *account) []string { return []string{key(a)} }}))
	}

	changing := func(a *account) string { return fmt.Sprint(a.Owner, " ", a.Cents) }
	shared := open()
	if _, err := shared.OpenIndex(b.Context(), driver.IndexID{Kind: "other", Name: "key"}); err != nil {
		b.Fatal(err)
	}

	cases := []struct {
		name   string
		change func(caller, i int) error
		took   time.Duration
	}{
		{change: startAccounts(b, open(), callers)}, // the baseline
		{name: "x-other-kind", change: startAccounts(b, shared, callers)},
		{name: "x-kept", change: indexed(notUnique, func(a *account) string { return a.Owner })},
		{name: "x-changed", change: indexed(notUnique, changing)},
		{name: "x-claimed", change: indexed(unique, changing)},
	}

	const rounds = 20
	for range rounds {
		for i := range cases {
			cases[i].took += concurrently(b, callers, max(b.N/rounds, callers), cases[i].change)
		}
	}

	for _, c := range cases[1:] {
		b.ReportMetric(float64(cases[0].took)/float64(c.took), c.name)
	}
	b.ReportMetric(0, "ns/op") // suppress it, since it would cover all cases
}
