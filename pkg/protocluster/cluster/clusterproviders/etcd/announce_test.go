package etcd_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A lost announcement is restored within one renewal interval, whatever the cause.
func TestAnnounce_IsRestored(t *testing.T) {
	for name, lose := range map[string]func(b *fixture){
		"the lease is lost":      func(b *fixture) { b.dropLeases() },
		"the key is deleted":     func(b *fixture) { b.overwrite(folder+"join/a", nil) },
		"etcd loses its data":    func(b *fixture) { b.reset() },
		"the key is overwritten": func(b *fixture) { b.overwrite(folder+"join/a", []byte("x")) },
		"etcd is down for a minute": func(b *fixture) {
			b.link.Cut()
			testkit.Advance(time.Minute)
			b.link.Heal()
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(t *testing.T, b *fixture) {
				require.NoError(t, b.store.Announce(b.within(time.Second), "a", []byte("a joins")))
				lose(b)
				testkit.Advance(11 * time.Second) // one timeout plus one interval
				assert.Equal(t, []string{"a joins"}, b.joiners())
			})
		})
	}
}

func TestAnnounce_LogsEachOutageOnce(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		require.NoError(t, b.store.Announce(b.within(time.Second), "a", []byte("a joins")))
		for range 2 {
			b.link.Cut()
			testkit.Advance(time.Minute)
			b.link.Heal()
			testkit.Advance(time.Minute)
		}
		log := b.node.Log.String()
		assert.Equal(t, 2, strings.Count(log, "etcd: failed to renew the join request"), log)
		assert.Equal(t, 2, strings.Count(log, "etcd: renewed the join request again"), log)
	})
}

func TestAnnounce_WithdrawAgain(t *testing.T) {
	inBubble(t, func(t *testing.T, b *fixture) {
		require.NoError(t, b.store.Announce(b.within(time.Second), "a", []byte("a joins")))
		b.link.Cut()
		require.Error(t, b.store.Withdraw(b.within(time.Second)))
		b.link.Heal()
		require.NoError(t, b.store.Withdraw(b.within(time.Second)))
		assert.Empty(t, b.joiners())
	})
}
