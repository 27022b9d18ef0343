package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"example.com/chargers/chargerpb"
	"github.com/coder/websocket"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/grain"
)

func routes(mux *http.ServeMux, node *cluster.Cluster) {
	mux.HandleFunc("GET /socket", func(w http.ResponseWriter, r *http.Request) {
		name, ok := authenticate(r)
		if !ok {
			http.Error(w, "log in with the device's name and $DEVICE_PASSWORD", http.StatusUnauthorized)
			return
		}
		conn, err := websocket.Accept(w, r, nil)
		if err != nil {
			return // Accept has replied
		}
		s := &socket{conn: conn, charger: chargerpb.NewChargerGrainClient(node, name)}
		node.System().Logger().Info("socket closed", "device", name, "reason", s.serve(r.Context()))
	})
}

// A socket relays between a device and its grain, which may be on any member.
type socket struct {
	conn    *websocket.Conn
	charger chargerpb.ChargerGrainClient
	heard   atomic.Bool // a message has arrived since the last ping
}

// serve relays until either direction fails or ctx is done, and then tells the device to reconnect.
func (s *socket) serve(ctx context.Context) error {
	var relays sync.WaitGroup
	defer relays.Wait()
	defer s.conn.Close(websocket.StatusGoingAway, "reconnect")
	connection, err := s.charger.Connect(ctx, nil)
	if err != nil {
		return err
	}
	ctx, end := context.WithCancelCause(ctx)
	relays.Go(func() { end(s.relayCommands(ctx, connection)) })
	relays.Go(func() { end(s.relayReadings(ctx, connection)) })
	relays.Go(func() { end(s.keepAlive(ctx)) })
	<-ctx.Done()
	return context.Cause(ctx)
}

func (s *socket) relayCommands(ctx context.Context, connection *chargerpb.Connection) error {
	for {
		var ended error
		for command, err := range s.charger.Attach(ctx, connection) {
			if ended = err; err != nil {
				break
			}
			if err := write(ctx, s.conn, command); err != nil {
				return err
			}
		}
		if !isTemporary(ended) {
			return ended
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(rand.N(time.Second)): // so that the sockets don't all return at once
		}
	}
}

func (s *socket) relayReadings(ctx context.Context, connection *chargerpb.Connection) error {
	for {
		var reading chargerpb.Reading
		if err := read(ctx, s.conn, &reading); err != nil {
			return err
		}
		s.heard.Store(true)
		reading.Connection = connection.GetNumber()
		if _, err := s.charger.Report(ctx, &reading); err != nil && !isTemporary(err) {
			return err
		}
	}
}

// isTemporary reports whether err comes from a move, an outage or an overload, rather than from the grain's own code.
func isTemporary(err error) bool {
	_, interrupted := errors.AsType[*grain.InterruptedError](err)
	unanswered := errors.Is(err, actor.ErrNotDelivered) || errors.Is(err, actor.ErrUnknownOutcome)
	return interrupted || unanswered && !errors.Is(err, actor.ErrPermanent)
}

// read reads one message. Canceling a read or write would break the socket before serve could say goodbye, so neither
// ends with ctx.
func read(ctx context.Context, conn *websocket.Conn, m proto.Message) error {
	_, data, err := conn.Read(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	return protojson.UnmarshalOptions{DiscardUnknown: true}.Unmarshal(data, m)
}

func write(ctx context.Context, conn *websocket.Conn, m proto.Message) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()
	data, err := protojson.Marshal(m)
	if err != nil {
		return err
	}
	return conn.Write(ctx, websocket.MessageText, data)
}

func (s *socket) keepAlive(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(30 * time.Second):
		}
		answered, cancel := context.WithTimeout(context.WithoutCancel(ctx), 30*time.Second)
		s.heard.Store(false)
		err := s.conn.Ping(answered)
		cancel()
		if err != nil && !s.heard.Load() { // the answer may be waiting behind readings
			return err
		}
	}
}
