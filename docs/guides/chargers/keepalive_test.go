package main

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestSocket_ClosesWhenADeviceFallsSilent(t *testing.T) {
	run(t, func(s *site) {
		conn, _, err := websocket.Dial(s.Context(), "ws://a:secret@front/socket", &websocket.DialOptions{HTTPClient: s.client})
		require.NoError(s, err)
		defer func() { _ = conn.CloseNow() }()
		s.report(&device{conn: conn}, 100)
		testkit.Advance(61 * time.Second)
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		_, _, err = conn.Read(ctx)
		assert.Equal(s, websocket.StatusGoingAway, websocket.CloseStatus(err))
	})
}

func TestIsTemporary_ExcludesPermanentErrors(t *testing.T) {
	assert.True(t, isTemporary(actor.ErrNotDelivered))
	assert.False(t, isTemporary(fmt.Errorf("%w: %w", actor.ErrNotDelivered, actor.ErrPermanent)))
}
