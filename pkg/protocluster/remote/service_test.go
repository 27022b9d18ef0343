package remote_test

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// echoService is a service with one stream that echoes its input with a prefix.
type echoService interface {
	Prefix(ctx context.Context) string
}

type prefixFunc func(ctx context.Context) string

func (p prefixFunc) Prefix(ctx context.Context) string { return p(ctx) }

var echoDesc = grpc.ServiceDesc{
	ServiceName: "test.Echo",
	HandlerType: (*echoService)(nil),
	Streams: []grpc.StreamDesc{{
		StreamName: "Talk", ServerStreams: true, ClientStreams: true,
		Handler: func(impl any, s grpc.ServerStream) error {
			for {
				var m wrapperspb.StringValue
				if err := s.RecvMsg(&m); errors.Is(err, io.EOF) {
					return nil
				} else if err != nil {
					return err
				}
				m.Value = impl.(echoService).Prefix(s.Context()) + m.Value
				if err := s.SendMsg(&m); err != nil {
					return err
				}
			}
		},
	}},
}

// talk sends "hello" to the echo service at address over a dedicated connection.
func talk(t testing.TB, from *node, address string) (string, error) {
	t.Helper()
	conn, err := from.Dial(address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	t.Cleanup(cancel)
	s, err := conn.NewStream(ctx, &echoDesc.Streams[0], "/test.Echo/Talk")
	if err != nil {
		return "", err
	}
	var m wrapperspb.StringValue
	if err := s.SendMsg(wrapperspb.String("hello")); err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	err = s.RecvMsg(&m)
	return m.Value, err
}

func TestService(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		b := start(t, on(n, "b", remote.WithService(&echoDesc, prefixFunc(func(context.Context) string { return "b: " }))))
		a := start(t, on(n, "a", remote.Internal(hooks.Key{}).WithDialFilter(func(string) error { return errors.New("not yours") })))
		if got, err := talk(t, a, b.Address()); got != "b: hello" || err != nil {
			t.Errorf("the service returned %q, %v, want %q", got, err, "b: hello")
		}
		if got := n.Dials(testkit.Route{From: "a", To: "b"}); got != 1 {
			t.Errorf("%d connections, want 1", got)
		}
		if got, err := talk(t, b, a.Address()); err == nil || !strings.Contains(err.Error(), "unknown service") {
			t.Errorf("a node without the service returned %q, %v", got, err)
		}
		if got, err := talk(t, a, "nobody:1"); err == nil {
			t.Errorf("a nonexistent node returned %q", got)
		}
	})
}

func TestService_SeveralNodes(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		shared := remote.Configure("b", 0, remote.WithNetwork(n.Host("b")))
		one := start(t, shared.With(remote.WithService(&echoDesc, prefixFunc(func(context.Context) string { return "one: " }))))
		two := start(t, shared.With(remote.WithService(&echoDesc, prefixFunc(func(context.Context) string { return "two: " }))))
		for want, node := range map[string]*node{"one: hello": one, "two: hello": two} {
			if got, err := talk(t, one, node.Address()); got != want || err != nil {
				t.Errorf("the service returned %q, %v, want %q", got, err, want)
			}
		}
		if len(shared.Services) != 0 {
			t.Errorf("the shared configuration has %d services, want 0", len(shared.Services))
		}
	})
}

// Stop cancels calls and waits for their handlers.
func TestService_Stop(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		ended := false
		b := start(t, on(n, "b", remote.WithService(&echoDesc, prefixFunc(func(ctx context.Context) string {
			<-ctx.Done()
			ended = true
			return ""
		}))))
		a := start(t, on(n, "a"))
		said := make(chan error, 1)
		go func() {
			_, err := talk(t, a, b.Address())
			said <- err
		}()
		synctest.Wait()
		testkit.Advance(100 * time.Millisecond)
		if err := b.Stop(t.Context()); err != nil || !ended {
			t.Errorf("Stop = %v; handler returned = %t", err, ended)
		}
		if err := <-said; err == nil {
			t.Error("a canceled call succeeded")
		}
	})
}

// A handler that hangs or stops its own node does not block Stop forever.
func TestService_StopsItsNode(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		var b *node
		stopped := make(chan error, 1)
		b = start(t, on(n, "b", remote.WithService(&echoDesc, prefixFunc(func(ctx context.Context) string {
			stopped <- b.Stop(context.WithoutCancel(ctx))
			return ""
		}))))
		_, _ = talk(t, start(t, on(n, "a")), b.Address())
		if err := <-stopped; err == nil || !strings.Contains(err.Error(), "handler is still running") {
			t.Errorf("Stop = %v, want an error about the running handler", err)
		}
		testkit.Advance(time.Second)
	})
}

// One connection carries many concurrent calls, with messages up to the size limit.
func TestService_Capacity(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		large := remote.WithMaxMessageBytes(10 << 20)
		b := start(t, on(n, "b", large, remote.WithService(&echoDesc, prefixFunc(func(context.Context) string { return "" }))))
		conn, err := start(t, on(n, "a", large)).Dial(b.Address())
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = conn.Close() }()
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		for i := range 200 {
			s, err := conn.NewStream(ctx, &echoDesc.Streams[0], "/test.Echo/Talk")
			if err != nil {
				t.Fatalf("call %d: %v", i, err)
			}
			size := 1
			if i == 0 {
				size = 9 << 20
			}
			var m wrapperspb.StringValue
			if err = s.SendMsg(wrapperspb.String(strings.Repeat("a", size))); err == nil {
				err = s.RecvMsg(&m)
			}
			if err != nil || len(m.Value) != size {
				t.Fatalf("call %d: got %d bytes, %v, want %d", i, len(m.Value), err, size)
			}
		}
	})
}

func TestVerify(t *testing.T) {
	rows := []struct {
		name, address string
		secure        bool
		want          string // a substring of the error
	}{
		{"the node's address", "a:1", true, ""},
		{"another node's address", "c:1", true, "not c"},
		{"no address", "a", true, "missing port"},
		{"any caller, without TLS", "c:1", false, ""},
	}
	for _, row := range rows {
		t.Run(row.name, func(t *testing.T) {
			bubble(t, func(t *testing.T, n *testkit.Network) {
				ca := newAuthority(t)
				var b *node
				verify := prefixFunc(func(ctx context.Context) string {
					if err := b.Internal(hooks.Key{}).Verify(ctx, row.address); err != nil {
						return err.Error()
					}
					return "yes: "
				})
				ofB, ofA := on(n, "b", remote.WithService(&echoDesc, verify)), on(n, "a")
				if row.secure {
					ofB, ofA = ofB.With(remote.WithTLS(ca.tls("b", time.Hour))), ofA.With(remote.WithTLS(ca.tls("a", time.Hour)))
				}
				b = start(t, ofB)
				got, err := talk(t, start(t, ofA), b.Address())
				if err != nil || row.want == "" && got != "yes: hello" || !strings.Contains(got, row.want) {
					t.Errorf("the service returned %q, %v, want %q", got, err, row.want)
				}
			})
		})
	}
	bubble(t, func(t *testing.T, n *testkit.Network) {
		if err := start(t, on(n, "b")).Internal(hooks.Key{}).Verify(t.Context(), "a:1"); err == nil {
			t.Error("Verify accepted a context that does not belong to a call")
		}
	})
}
