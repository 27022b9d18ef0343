package main

import (
	"context"
	"crypto/tls"
	"encoding/pem"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/reflection/grpc_reflection_v1"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/cmd/internal/gen/userpb"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/remote/certificates"
	"github.com/protocluster/workshop/pkg/protocluster/service"
)

// connect returns a plain gRPC connection to address.
func connect(t *testing.T, address string, secure credentials.TransportCredentials) *grpc.ClientConn {
	t.Helper()
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(secure), grpc.WithNoProxy())
	require.NoError(t, err)
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

// visit calls a user's Visit method through the gateway and returns the visit count.
func visit(ctx context.Context, conn *grpc.ClientConn, user string) (int64, error) {
	reply := new(userpb.Visited)
	ctx = metadata.AppendToOutgoingContext(ctx, "grain-identity", user)
	err := conn.Invoke(ctx, "/workshop.user.User/Visit", &userpb.Visit{}, reply)
	return reply.GetVisits(), err
}

// With TLS, the gateway requires a client certificate.
func TestRun_GatewayTLS(t *testing.T) {
	ca, at := newAuthority(t), free(t, 2)
	ca.issue("127.0.0.1", time.Hour)
	startMember(t, append(ca.flags(), "-bind", at[0], "-gateway", at[1], "-gateway-ca", ca.file("ca.pem"))...)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	secure, err := certificates.Files{Certificate: ca.file("cert.pem"), Key: ca.file("key.pem"), Authorities: ca.file("ca.pem")}.Load()
	require.NoError(t, err)
	conn := connect(t, at[1], credentials.NewTLS(secure))
	awaitServing(ctx, t, conn)
	for _, user := range []string{"ada", "grace"} {
		for want := range int64(3) {
			visits, err := visit(ctx, conn, user)
			require.NoError(t, err)
			assert.Equal(t, want+1, visits)
		}
	}
	secure = secure.Clone()
	secure.GetClientCertificate = nil
	refused := connect(t, at[1], credentials.NewTLS(secure))
	err = refused.Invoke(ctx, "/workshop.user.User/Visit", &userpb.Visit{}, new(userpb.Visited))
	assert.Equal(t, codes.Unavailable, status.Code(err), "without a certificate: %v", err)
}

// awaitServing waits until the member behind conn is ready, and returns the open health stream.
func awaitServing(ctx context.Context, t *testing.T, conn *grpc.ClientConn) grpc.ServerStreamingClient[grpc_health_v1.HealthCheckResponse] {
	t.Helper()
	health, err := grpc_health_v1.NewHealthClient(conn).Watch(ctx, &grpc_health_v1.HealthCheckRequest{}, grpc.WaitForReady(true))
	require.NoError(t, err)
	for was := grpc_health_v1.HealthCheckResponse_UNKNOWN; was != grpc_health_v1.HealthCheckResponse_SERVING; {
		now, err := health.Recv()
		require.NoError(t, err)
		was = now.GetStatus()
	}
	return health
}

// An open stream does not delay a member's shutdown.
func TestRun_GatewayEndsStreamsOnShutdown(t *testing.T) {
	at := free(t, 2)
	args := []string{"-cluster", t.Name(), "-bind", at[0], "-gateway", at[1]}
	leave, shutdown := context.WithCancel(t.Context())
	defer shutdown()
	ended := make(chan error, 1)
	go func() { ended <- run(leave, args, io.Discard) }()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	conn := connect(t, at[1], insecure.NewCredentials())
	stream, err := grpc_reflection_v1.NewServerReflectionClient(conn).ServerReflectionInfo(ctx, grpc.WaitForReady(true))
	require.NoError(t, err)
	require.NoError(t, stream.Send(&grpc_reflection_v1.ServerReflectionRequest{
		MessageRequest: &grpc_reflection_v1.ServerReflectionRequest_ListServices{}}))
	reply, err := stream.Recv()
	require.NoError(t, err)
	names := map[string]bool{}
	for _, service := range reply.GetListServicesResponse().GetService() {
		names[service.GetName()] = true
	}
	assert.True(t, names["workshop.user.User"], "services: %v", names)
	health := awaitServing(ctx, t, conn)
	require.NoError(t, stream.CloseSend())
	begun := time.Now()
	shutdown()
	for err == nil {
		_, err = health.Recv()
	}
	assert.Equal(t, codes.Unavailable, status.Code(err), "%v", err)
	require.NoError(t, <-ended)
	assert.Less(t, time.Since(begun), 4*time.Second)
}

func TestConfig_InvalidGatewayFlags(t *testing.T) {
	for want, args := range map[string][]string{
		"use host:port":                      {"-gateway", "9000"},
		"-gateway cannot be used with -load": {"-gateway", "127.0.0.1:0", "-load", "3"},
		"none of the 0 kinds has a service":  {"-gateway", "127.0.0.1:0", "-kinds", "", "-bind", "127.0.0.1:0"},
		"-gateway-ca requires":               {"-gateway", "127.0.0.1:0", "-gateway-ca", "ca.pem"},
		"; choose another port":              {"-gateway", busyAddress(t), "-bind", "127.0.0.1:0"},
	} {
		args = append(args, "-cluster", t.Name())
		assert.ErrorContains(t, run(t.Context(), args, io.Discard), want)
	}
}

// busyAddress returns an address that is in use until the test ends.
func busyAddress(t *testing.T) string {
	t.Helper()
	listener, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	require.NoError(t, err)
	t.Cleanup(func() { _ = listener.Close() })
	return listener.Addr().String()
}

func TestRun_GatewayCA(t *testing.T) {
	members, callers, at := newAuthority(t), newAuthority(t), free(t, 3)
	members.issue("127.0.0.1", time.Hour)
	callers.issue("127.0.0.1", time.Hour)
	bundle, err := os.ReadFile(callers.file("ca.pem"))
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(callers.file("ca.pem"), append([]byte("\uFEFF"), bundle...), 0o600))
	startMember(t, append(members.flags(), "-bind", at[0], "-gateway", at[1], "-address", at[2], "-gateway-ca", callers.file("ca.pem"))...)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	dial := func(address string, issuer *authority) *grpc.ClientConn {
		secure, err := certificates.Files{Certificate: issuer.file("cert.pem"), Key: issuer.file("key.pem"), Authorities: members.file("ca.pem")}.Load()
		require.NoError(t, err)
		return connect(t, address, credentials.NewTLS(secure))
	}
	conn := dial(at[1], callers)
	awaitServing(ctx, t, conn)
	_, err = visit(ctx, conn, "ada")
	require.NoError(t, err)
	_, err = visit(ctx, dial(at[1], members), "ada")
	assert.Equal(t, codes.Unavailable, status.Code(err), "member certificate on the gateway: %v", err)
	awaitServing(ctx, t, dial(at[2], members))
	_, err = grpc_health_v1.NewHealthClient(dial(at[2], callers)).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
	assert.Equal(t, codes.Unavailable, status.Code(err), "caller certificate on the member port: %v", err)
}

// One interceptor authorizes both protocols, and -api requires the same certificates as -gateway.
func TestRun_APIAuthorizesLikeGateway(t *testing.T) {
	ca, at := newAuthority(t), free(t, 3)
	ca.issue("127.0.0.1", time.Hour)
	onlyAda := func(ctx context.Context, request any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
		if identity, _ := gateway.Identity(ctx); identity != "ada" {
			return nil, status.Error(codes.PermissionDenied, "not ada")
		}
		return next(ctx, request)
	}
	page := func(mux *http.ServeMux, _ *cluster.Cluster) { mux.Handle("GET /", http.NotFoundHandler()) }
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	running.Go(func() {
		assert.NoError(t, command(ctx, append(ca.flags(), "-bind", at[0], "-gateway", at[1], "-api", at[2], "-gateway-ca", ca.file("ca.pem")),
			environment(nil), io.Discard,
			service.WithGateway(gateway.WithInterceptors(onlyAda, nil)), service.WithPublicRoutes(page)))
	})
	secure, err := certificates.Files{Certificate: ca.file("cert.pem"), Key: ca.file("key.pem"), Authorities: ca.file("ca.pem")}.Load()
	require.NoError(t, err)
	conn := connect(t, at[1], credentials.NewTLS(secure))
	awaitServing(ctx, t, conn)
	_, err = visit(ctx, conn, "bob")
	assert.Equal(t, codes.PermissionDenied, status.Code(err))
	post := func(secure *tls.Config, user string) string {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://"+at[2]+"/workshop.user.User/Visit", strings.NewReader("{}"))
		require.NoError(t, err)
		request.Header = http.Header{"Content-Type": {"application/json"}, "Grain-Identity": {user}}
		response, err := (&http.Transport{TLSClientConfig: secure, DisableKeepAlives: true}).RoundTrip(request)
		if err != nil {
			return "no response"
		}
		defer response.Body.Close()
		return response.Status
	}
	assert.Equal(t, "200 OK", post(secure, "ada"))
	assert.Equal(t, "403 Forbidden", post(secure, "bob"))
	assert.Equal(t, "no response", post(&tls.Config{RootCAs: secure.RootCAs}, "ada"))
}

// Without -gateway-ca, a loopback -api trusts the cluster's CAs, which can change.
func TestRun_APIFollowsTheClustersCA(t *testing.T) {
	ca, next, at := newAuthority(t), newAuthority(t), free(t, 3)
	ca.issue("127.0.0.1", time.Hour)
	next.issue("127.0.0.1", time.Hour)
	startMember(t, append(ca.flags(), "-bind", at[0], "-api", at[1], "-address", at[2])...)
	ready := func() bool { return probeMember(t.Context(), t, at[2], ca.flags()...) == nil }
	require.Eventually(t, ready, time.Minute, 10*time.Millisecond)
	get := func(caller *authority) (protocol string) {
		files := certificates.Files{Certificate: caller.file("cert.pem"), Key: caller.file("key.pem"), Authorities: ca.file("ca.pem")}
		secure, err := files.Load()
		require.NoError(t, err)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "https://"+at[1]+"/grain.js", nil)
		require.NoError(t, err)
		response, err := (&http.Transport{TLSClientConfig: secure, DisableKeepAlives: true, ForceAttemptHTTP2: true}).RoundTrip(request)
		if err != nil {
			return ""
		}
		defer response.Body.Close()
		return response.Proto
	}
	require.Eventually(t, func() bool { return get(ca) == "HTTP/2.0" }, time.Minute, 10*time.Millisecond)
	assert.Empty(t, get(next))

	var both []byte
	for _, a := range []*authority{ca, next} {
		both = append(both, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: a.cert.Raw})...)
	}
	require.NoError(t, os.WriteFile(ca.file("ca.pem"), both, 0o600))
	assert.Equal(t, "HTTP/2.0", get(next))
}
