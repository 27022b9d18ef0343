package main

import (
	"context"
	"errors"
	"testing"
	"time"

	"example.com/chargers/chargerpb"
	"github.com/coder/websocket"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestSocket_FollowsItsGrain(t *testing.T) {
	run(t, func(s *site) {
		device := s.connect("a")
		s.deploy()
		require.NoError(s, s.setLimit("a", 16))
		s.killOwner("a")
		require.NoError(s, s.setLimit("a", 32))
		assert.EqualValues(s, 32, device.amps.Load())

		s.shutDown()
		testkit.Advance(time.Second)
		require.Len(s, device.closed, 1)
		assert.Equal(s, websocket.StatusGoingAway, websocket.CloseStatus(<-device.closed))
	})
}

func TestSocket_ReplacesALingeringOne(t *testing.T) {
	run(t, func(s *site) {
		old := s.connect("a")
		current := s.connect("a")
		assert.Len(s, old.closed, 1)

		// A handler that has missed the news cannot take the grain back after a move.
		s.deploy()
		charger := chargerpb.NewChargerGrainClient(s.front, "a")
		for _, err := range charger.Attach(s.Context(), &chargerpb.Connection{Number: 1}) {
			require.ErrorContains(s, err, "newer connection")
		}
		_, err := charger.Report(s.Context(), &chargerpb.Reading{Connection: 1})
		require.ErrorContains(s, err, "newer connection")
		require.NoError(s, s.setLimit("a", 16))
		assert.EqualValues(s, 16, current.amps.Load())
	})
}

func TestSocket_OutlastsSilenceAndAFailedCall(t *testing.T) {
	run(t, func(s *site) {
		device := s.connect("a")
		testkit.Advance(3 * silentAfter)
		s.store.Down(errors.New("down")) // the next reading brings the device online, which needs a save
		for range 90 {
			s.report(device, 100)
		}
		s.store.Up()
		testkit.Advance(10 * time.Second)
		require.Empty(s, device.closed)
		s.report(device, 200)
		assert.EqualValues(s, 200, s.status("a").GetWh())
		require.NoError(s, s.setLimit("a", 16))
	})
}

func TestSocket_ClosesWhenPingsGoUnanswered(t *testing.T) {
	run(t, func(s *site) {
		conn, _, err := websocket.Dial(s.Context(), "ws://a:secret@front/socket", &websocket.DialOptions{HTTPClient: s.client})
		require.NoError(s, err)
		defer func() { _ = conn.CloseNow() }()
		testkit.Advance(62 * time.Second)
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		_, _, err = conn.Read(ctx)
		assert.Equal(s, websocket.StatusGoingAway, websocket.CloseStatus(err))
	})
}

func TestSocket_NeedsThePassword(t *testing.T) {
	run(t, func(s *site) {
		_, _, err := websocket.Dial(s.Context(), "ws://a:guess@front/socket", &websocket.DialOptions{HTTPClient: s.client})
		assert.ErrorContains(s, err, "401")
	})
}

func TestReadings_AreSavedOnlyByTicksAndMoves(t *testing.T) {
	run(t, func(s *site) {
		device := s.connect("a")
		s.store.Down(errors.New("readings must not need the store"))
		s.report(device, 100)
		assert.EqualValues(s, 100, s.status("a").GetWh())
		s.store.Up()

		s.deploy()
		assert.EqualValues(s, 100, s.status("a").GetWh())

		s.report(device, 200)
		testkit.Advance(saveEvery)
		s.killOwner("a")
		testkit.Advance(10 * time.Second)
		assert.EqualValues(s, 200, s.status("a").GetWh())
	})
}

func TestCommand_WaitsForTheDevice(t *testing.T) {
	run(t, func(s *site) {
		require.ErrorContains(s, s.setLimit("a", 16), "not acknowledged")
		device := s.connect("a")
		testkit.Advance(ackTimeout)
		assert.Zero(s, device.amps.Load(), "an expired command must not be sent")

		result := make(chan error)
		go func() { result <- s.setLimit("b", 16) }()
		testkit.Advance(time.Second)
		s.connect("b")
		assert.NoError(s, <-result)
	})
}

func TestCommand_RetryDoesNotUndoANewerOne(t *testing.T) {
	run(t, func(s *site) {
		device := s.connect("a")
		older := make(chan error)
		go func() { older <- s.setLimit("a", 32) }()
		testkit.Advance(100 * time.Millisecond)
		require.NoError(s, s.setLimit("a", 6))
		s.killOwner("a")
		assert.ErrorContains(s, <-older, "newer one")
		assert.ErrorContains(s, s.setLimit("a", -5), "positive")
		testkit.Advance(10 * time.Second)
		assert.EqualValues(s, 6, device.amps.Load())
	})
}

func TestCheck_NoticesSilenceAfterADeploy(t *testing.T) {
	run(t, func(s *site) {
		silent, healthy := s.connect("silent"), s.connect("healthy")
		require.NoError(s, silent.conn.CloseNow())
		require.True(s, s.status("silent").GetOnline())
		s.deploy()
		for range 12 {
			s.report(healthy, 1)
			testkit.Advance(30 * time.Second)
			assert.True(s, s.status("healthy").GetOnline())
		}
		assert.False(s, s.status("silent").GetOnline())
	})
}

func TestRollout(t *testing.T) {
	for cancel, want := range map[bool]int{false: 7, true: atOnce - 1} {
		run(t, func(s *site) {
			names := []string{"offline", "a", "b", "c", "d", "e", "f", "g"}
			for _, name := range names[1:] {
				s.connect(name)
			}
			rollout := chargerpb.NewRolloutGrainClient(s.front, "winter")
			_, err := rollout.Start(s.Context(), &chargerpb.Plan{Chargers: names, Limit: &chargerpb.Limit{Amps: 10, Version: 1}})
			require.NoError(s, err)
			if cancel {
				_, err = rollout.Cancel(s.Context(), nil)
				require.NoError(s, err)
			}
			s.deploy()
			testkit.Advance(30 * time.Second)
			status, err := rollout.Status(s.Context(), nil)
			require.NoError(s, err)
			assert.EqualValues(s, want, status.GetAcknowledged())
			assert.Equal(s, []string{"offline"}, status.GetUnconfirmed())
		})
	}
}
