package remote_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

type (
	knownToNeither struct{}
	knownToSender  struct{}
)

func TestUnsendableRequest_IsLoggedOnce(t *testing.T) {
	for name, message := range map[string]any{
		"knownToNeither": knownToNeither{}, "knownToSender": knownToSender{}, "string": strings.Repeat("x", 2<<20),
	} {
		bubble(t, func(t *testing.T, n *testkit.Network) {
			a, log := startLogged(t, on(n, "a", remote.WithTypes(knownToSender{})))
			b := start(t, on(n, "b", remote.WithMaxMessageBytes(1<<20)))
			b.echo(t, "x")
			for range 2 {
				_, err := a.ask(t, b.at("x"), message, time.Second)
				require.ErrorIs(t, err, actor.ErrPermanent)
				_, err = a.ask(t, b.at("nobody"), 1, time.Second)
				require.ErrorIs(t, err, actor.ErrNoActor)
			}
			testkit.Advance(time.Second)
			assert.Equal(t, 1, strings.Count(log.String(), "cannot send a message"), log)
			assert.Contains(t, log.String(), name)
		})
	}
}
