// Command conformance is the server that the Connect conformance suite tests; run it with
// "make conformance". It serves a grain through the gateway. The gateway runs on a client of the
// cluster, so every request, reply and error also travels between two nodes.
//
// The suite's runner writes the server's settings to standard input, reads its address from
// standard output, and stops it with SIGTERM.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/test"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/disthash"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	pb "github.com/protocluster/workshop/tools/conformance/internal/gen/conformancepb"
)

func main() {
	slog.SetLogLoggerLevel(slog.LevelWarn)
	if err := run(context.Background()); err != nil {
		fmt.Fprintln(os.Stderr, "conformance:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context) error {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	settings := new(pb.ServerCompatRequest)
	if err := read(os.Stdin, settings); err != nil {
		return fmt.Errorf("read the settings: %w", err)
	}
	kinds := []cluster.Kind{pb.NewConformanceServiceKind(func() pb.ConformanceServiceGrain { return responder{} })}
	agent := test.NewInMemAgent()
	node := func(opts ...cluster.Option) *cluster.Cluster {
		return cluster.New(actor.NewSystem(),
			cluster.Configure("conformance", test.NewTestProvider(agent), disthash.New(), remote.Configure("127.0.0.1", 0), opts...))
	}
	member, client := node(cluster.WithKinds(kinds...)), node()
	defer func() { _, _ = client.Close(), member.Close() }()
	if err := errors.Join(member.Join(ctx), client.Connect(ctx)); err != nil {
		return err
	}
	serve, err := newServer(client, kinds, settings)
	if err != nil {
		return err
	}
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	context.AfterFunc(ctx, func() { _ = listener.Close() })
	port := uint32(listener.Addr().(*net.TCPAddr).Port)
	started := &pb.ServerCompatResponse{Host: "127.0.0.1", Port: port, PemCert: settings.GetServerCreds().GetCert()}
	if err := write(os.Stdout, started); err != nil {
		return err
	}
	if err := serve(listener); ctx.Err() == nil {
		return err
	}
	return nil
}

// newServer returns a function that serves the gateway with the given settings.
func newServer(node *cluster.Cluster, kinds []cluster.Kind, settings *pb.ServerCompatRequest) (func(net.Listener) error, error) {
	secure, err := tlsConfig(settings)
	if err != nil {
		return nil, err
	}
	limits := gateway.Limits{MaxRequestBytes: settings.GetMessageReceiveLimit()}
	opts := []gateway.Option{gateway.WithInterceptors(interceptUnary, interceptStream), gateway.WithHeaders(infoKey)}
	if settings.GetProtocol() == pb.Protocol_PROTOCOL_GRPC {
		serverOpts := limits.ServerOptions()
		if secure != nil {
			serverOpts = append(serverOpts, grpc.Creds(credentials.NewTLS(secure)))
		}
		server := grpc.NewServer(serverOpts...)
		return server.Serve, gateway.Register(server, node, kinds, opts...)
	}
	handler, err := gateway.NewHandler(node, kinds, limits, opts...)
	server := limits.HTTPServer(handler)
	if server.TLSConfig = secure; secure != nil {
		return func(l net.Listener) error { return server.ServeTLS(l, "", "") }, err
	}
	server.Protocols = new(http.Protocols)
	server.Protocols.SetHTTP1(true)
	server.Protocols.SetUnencryptedHTTP2(true)
	return server.Serve, err
}

// tlsConfig returns nil if the settings ask for no TLS.
func tlsConfig(settings *pb.ServerCompatRequest) (*tls.Config, error) {
	if !settings.GetUseTls() {
		return nil, nil
	}
	certificate, err := tls.X509KeyPair(settings.GetServerCreds().GetCert(), settings.GetServerCreds().GetKey())
	config := &tls.Config{Certificates: []tls.Certificate{certificate}, ClientCAs: x509.NewCertPool(), MinVersion: tls.VersionTLS12}
	if config.ClientCAs.AppendCertsFromPEM(settings.GetClientTlsCert()) {
		config.ClientAuth = tls.RequireAndVerifyClientCert
	}
	return config, err
}

// read reads a message that follows its length.
func read(r io.Reader, m proto.Message) error {
	var size uint32
	if err := binary.Read(r, binary.BigEndian, &size); err != nil {
		return err
	}
	data := make([]byte, size)
	if _, err := io.ReadFull(r, data); err != nil {
		return err
	}
	return proto.Unmarshal(data, m)
}

// write is the inverse of read.
func write(w io.Writer, m proto.Message) error {
	data, err := proto.Marshal(m)
	if err != nil {
		return err
	}
	_, err = w.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(data))), data...))
	return err
}
