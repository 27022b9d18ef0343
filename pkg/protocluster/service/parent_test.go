package service

import (
	"io"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// The -parent flag is off by default, and is rejected where it would have no effect.
func TestParent_InvalidFlags(t *testing.T) {
	for _, row := range []struct {
		args []string
		want string
	}{
		{nil, ""},
		{[]string{"-parent", "-provider", "automanaged"}, "-provider automanaged does not have; remove -parent, or use -provider database, consul"},
		{[]string{"-parent", "-provider", "consul", "-tls-cert", "x"}, "add -tls-key"},
	} {
		c, err := parse(row.args, environment(nil), io.Discard)
		require.NoError(t, err)
		err = c.runParent(io.Discard)
		if row.want == "" {
			assert.NoError(t, err)
			continue
		}
		assert.ErrorContains(t, err, row.want)
	}
}
