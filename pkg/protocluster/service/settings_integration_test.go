//go:build integration && (linux || darwin)

package service

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/internal/testrig/testserver/postgrestest"
)

// Each store belongs to a member in its own process, which also keeps its view there.
func TestConnectionSettings(t *testing.T) {
	postgrestest.TestSettings(t, func(t *testing.T, url string) (func(), error) {
		t.Helper()
		c := startCopy(t, ".", "MEMBER_STORE="+url)
		await := func(ready func(context.Context) bool) error {
			ctx, cancel := context.WithTimeout(t.Context(), promptly)
			defer cancel()
			return c.Await(ctx, ready)
		}
		logged := func(text string) bool { return strings.Contains(c.Output(), text) }
		const up, waiting = `"msg":"up"`, "waiting for the store"
		if await(func(context.Context) bool { return logged(up) || logged(waiting) }) != nil || !logged(up) {
			return nil, errors.New(c.Output())
		}
		return func() {
			require.NoError(t, await(func(ctx context.Context) bool { return fetch(ctx, "http://"+c.api+"/add", io.Discard) == nil }))
		}, nil
	})
}
