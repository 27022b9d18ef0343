package remote_test

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestReservedName_RejectsAndWarnsOnce(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		a := start(t, on(n, "a"))
		b, log := startLogged(t, on(n, "b"))
		for range 3 {
			a.system.Send(b.at("remote"), "hello")
		}
		_, err := a.ask(t, b.at("remote"), "hello", time.Second)
		assert.ErrorIs(t, err, actor.ErrPermanent)
		assert.ErrorContains(t, err, "give your actor another name")
		assert.Equal(t, 1, strings.Count(log.String(), "give your actor another name"), log.String())
	})
}
