package main

import (
	"context"
	"net"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"example.com/chargers/chargerpb"
	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// A site is a test cluster. Its sockets end on a node that hosts no grains, so that a test can replace every member under them.
type site struct {
	*testing.T
	*testkit.Cluster

	store    *memory.Store
	front    *cluster.Cluster
	client   *http.Client
	shutDown context.CancelFunc // ends the sockets' requests, as a service does at shutdown
}

func run(t *testing.T, f func(s *site)) {
	t.Helper()
	t.Setenv("DEVICE_PASSWORD", "secret")
	store := memory.New()
	testkit.Run(t, 3, func(t *testing.T, c *testkit.Cluster) {
		ctx, shutDown := context.WithCancel(t.Context())
		defer shutDown()
		front := c.AddClient().Cluster
		f(&site{T: t, Cluster: c, store: store, front: front, client: listen(ctx, t, c.Network, front), shutDown: shutDown})
	}, testkit.WithKinds(kinds(store)...))
}

// listen serves the routes of node at front:80, and returns a client that can reach them.
func listen(ctx context.Context, t *testing.T, network *testkit.Network, node *cluster.Cluster) *http.Client {
	t.Helper()
	listener, err := network.Host("front").Listen(ctx, "front:80")
	require.NoError(t, err)
	mux := http.NewServeMux()
	routes(mux, node)
	server := &http.Server{Handler: mux, BaseContext: func(net.Listener) context.Context { return ctx }}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	dial := func(ctx context.Context, _, address string) (net.Conn, error) {
		return network.Host("devices").Dial(ctx, address)
	}
	return &http.Client{Transport: &http.Transport{DialContext: dial}}
}

// deploy replaces the three members, one at a time.
func (s *site) deploy() {
	for i := range 3 {
		s.Add()
		s.Leave(i)
	}
}

func (s *site) killOwner(name string) { s.Kill(s.NodeOf(s.Node(3), chargerpb.ChargerGrainID(name))) }

func (s *site) setLimit(name string, amps int32) error {
	ctx, cancel := context.WithTimeout(s.Context(), 30*time.Second)
	defer cancel()
	_, err := chargerpb.NewChargerGrainClient(s.front, name).SetLimit(ctx, &chargerpb.Limit{Amps: amps, Version: time.Now().UnixMilli()})
	return err
}

func (s *site) status(name string) *chargerpb.ChargerStatus {
	status, err := chargerpb.NewChargerGrainClient(s.front, name).Status(s.Context(), nil)
	require.NoError(s, err)
	return status
}

// A device takes a second to carry out each command. It never reconnects by itself.
type device struct {
	conn   *websocket.Conn
	amps   atomic.Int32
	closed chan error
}

func (s *site) connect(name string) *device {
	conn, _, err := websocket.Dial(s.Context(), "ws://"+name+":secret@front/socket", &websocket.DialOptions{HTTPClient: s.client})
	require.NoError(s, err)
	d := &device{conn: conn, closed: make(chan error, 1)}
	go func() { d.closed <- d.obey(s.Context()) }()
	s.report(d, 0)
	return d
}

// report sends a reading, and lets a second pass.
func (s *site) report(d *device, wh int64) {
	require.NoError(s, wsjson.Write(s.Context(), d.conn, &chargerpb.Reading{Wh: wh}))
	testkit.Advance(time.Second)
}

func (d *device) obey(ctx context.Context) error {
	defer func() { _ = d.conn.CloseNow() }()
	for {
		var command chargerpb.Command
		if err := wsjson.Read(ctx, d.conn, &command); err != nil {
			return err
		}
		<-time.After(time.Second)
		d.amps.Store(command.GetAmps())
		if err := wsjson.Write(ctx, d.conn, &chargerpb.Reading{Ack: command.GetId()}); err != nil {
			return err
		}
	}
}
