package service_test

import (
	"context"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/dynamicpb"

	service "github.com/protocluster/workshop/chapters/chapter4/12_service"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/internal/trace"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// office is a two-member cluster that hosts the learner's shows, a gateway running on a
// cluster client, and an external gRPC connection to that gateway.
type office struct {
	t       *testing.T
	s       *story.Story
	cluster *testkit.Cluster
	kind    cluster.Kind
	conn    *grpc.ClientConn

	after atomic.Pointer[func(member int)] // called once, after a member executes the next call
}

const members = 2

// open starts an office. It fails the test if the learner's kind is missing or has no
// service.
func open(t *testing.T, s *story.Story) *office {
	t.Helper()
	s.Untimed()
	o := &office{t: t, s: s}
	var err error
	o.kind, err = service.Kind()
	s.Need(s.Did("Kind", err), story.Failure{Happened: "Kind returned an error.", Lesson: "Members need the kind in order to host shows.", Read: "implementing-the-grain"})
	if o.kind.Service == nil {
		s.Fatal(story.Failure{
			Happened: "The kind has no service.", Got: fmt.Sprintf("a kind %q without one", o.kind.Name), Want: "the result of the generated NewShowKind",
			Lesson: "A gateway needs the kind's service descriptor to know which methods to expose.", Read: "implementing-the-grain",
		})
	}
	logger := testkit.WithClusterLogger(s.Logger())
	o.cluster = testkit.NewCluster(t, members, logger, testkit.WithKinds(o.kind), testkit.WithConfig(func(node int, c *cluster.Config) *cluster.Config {
		return c.With(cluster.WithIncomingFilters(func(next cluster.CallFunc) cluster.CallFunc {
			return func(ctx context.Context, call *cluster.Call) (any, error) {
				s.Draw(story.Message("gateway", lane(node), fmt.Sprint(call.Method, " of ", call.ID.Identity)))
				reply, err := next(ctx, call)
				if after := o.after.Swap(nil); after != nil {
					(*after)(node)
				} else {
					s.Draw(story.Reply(lane(node), "gateway", reply, err))
				}
				return reply, err
			}
		}))
	}))
	t.Cleanup(o.cluster.Close)
	o.serve()
	return o
}

// serve starts a gateway for the kind on a cluster client, and connects to it.
func (o *office) serve() {
	o.t.Helper()
	server := grpc.NewServer()
	listener, err := o.cluster.Network.Host("gateway").Listen(o.t.Context(), ":0")
	if err == nil {
		err = gateway.Register(server, o.cluster.AddClient().Cluster, []cluster.Kind{o.kind})
	}
	if err == nil {
		o.conn, err = grpc.NewClient("passthrough:///"+listener.Addr().String(),
			grpc.WithContextDialer(o.cluster.Network.Host("outside").Dial), grpc.WithTransportCredentials(insecure.NewCredentials()))
	}
	if err != nil {
		o.s.Fatal(story.Failure{Happened: "The gateway could not serve the kind.", Got: err, Want: "no error", Lesson: "Check your service definition against the error above.", Read: "defining-the-service"})
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener) // returns when the server is stopped
	}()
	o.t.Cleanup(func() {
		_ = o.conn.Close()
		server.Stop()
		<-done
	})
}

// loseReply breaks the connection just after a member executes the next call, so that the
// reply is lost.
func (o *office) loseReply() {
	lose := func(member int) {
		o.s.Draw(trace.Event{Kind: trace.Message, Lane: lane(member), To: "gateway", Text: "reply", Lost: true})
		o.cluster.Network.Reset(host(members), host(member))
	}
	o.after.Store(&lose)
}

func lane(node int) string { return fmt.Sprint("member ", node) }

func host(node int) string {
	name, _, _ := strings.Cut(testkit.NodeAddress(node), ":")
	return name
}

// recordingConn is a connection that records the metadata of the last call.
type recordingConn struct {
	grpc.ClientConnInterface
	sent metadata.MD
}

func (l *recordingConn) Invoke(ctx context.Context, method string, args, reply any, opts ...grpc.CallOption) error {
	l.sent, _ = metadata.FromOutgoingContext(ctx)
	return l.ClientConnInterface.Invoke(ctx, method, args, reply, opts...)
}

// within returns a context with a one-minute timeout.
func (o *office) within() context.Context {
	ctx, cancel := context.WithTimeout(o.t.Context(), time.Minute)
	o.t.Cleanup(cancel)
	return ctx
}

// book calls the learner's Book.
func (o *office) book(show string, seats int32) (int32, error) {
	call := fmt.Sprintf("Book(%s, %d)", show, seats)
	o.s.Draw(story.Message("client", "gateway", call))
	free, err := service.Book(o.within(), o.conn, show, seats)
	o.noted(call, free, err)
	return free, err
}

// books calls book, and fails the test unless it succeeds with want free seats.
func (o *office) books(show string, seats, want int32, f story.Failure) {
	o.t.Helper()
	free, err := o.book(show, seats)
	if status.Code(err) == codes.InvalidArgument && strings.Contains(err.Error(), "grain-identity") {
		f = story.Failure{
			Misconception: "the-address-is-enough",
			Happened:      "The gateway can't tell which show the call is for.",
			Lesson:        "The connection leads to a gateway, which serves every show at the same address. Put the show's identity in the call's metadata.", Read: "calling-the-service",
		}
	}
	o.s.Need(err, f)
	if free != want {
		f.Got, f.Want = fmt.Sprint(free, " free seats"), want
		o.s.Fatal(f)
	}
}

// free calls Free as a client in another language would, without using the learner's Go
// code.
func (o *office) free(show string) (int32, error) {
	call := fmt.Sprintf("Free of %s, from Python", show)
	o.s.Draw(story.Message("client", "gateway", call))
	free, err := o.call("Free", show)
	o.noted(call, free, err)
	return free, err
}

// frees calls free, and fails the test unless it returns want.
func (o *office) frees(show string, want int32, f story.Failure) {
	o.t.Helper()
	free, err := o.free(show)
	o.s.Need(err, f)
	if free != want {
		f.Got, f.Want = fmt.Sprint(free, " free seats"), want
		o.s.Fatal(f)
	}
}

func (o *office) call(method protoreflect.Name, show string) (int32, error) {
	o.t.Helper()
	m := o.kind.Service.Methods().ByName(method)
	if m == nil || o.kind.Service.FullName() != "theater.Show" {
		o.s.Fatal(story.Failure{
			Happened: fmt.Sprintf("A client called the method %s of theater.Show.", method), Got: "no such method", Want: "the service described in README.md",
			Lesson: "Clients have their own copy of the .proto file, so your service must use the same names.", Read: "defining-the-service",
		})
	}
	reply := dynamicpb.NewMessage(m.Output())
	ctx := metadata.AppendToOutgoingContext(o.within(), "grain-identity", show)
	err := o.conn.Invoke(ctx, fmt.Sprintf("/theater.Show/%s", method), dynamicpb.NewMessage(m.Input()), reply)
	field := m.Output().Fields().ByName("free")
	if field == nil || field.Kind() != protoreflect.Int32Kind {
		o.s.Fatal(story.Failure{Happened: fmt.Sprintf("%s returns a %s.", method, m.Output().FullName()), Got: "no field named free", Want: "Seats",
			Lesson: "Clients have their own copy of the .proto file, so your service must use the same names.", Read: "defining-the-service"})
	}
	return int32(reply.Get(field).Int()), err //nolint:gosec // the field is an int32
}

// noted adds a call and its result to the trace. For an error it records only the code,
// because the text contains timings.
func (o *office) noted(call string, free int32, err error) {
	if err != nil {
		o.s.NoteAs(story.Reply("gateway", "client", nil, err), "", "%s: %s", call, status.Code(err))
		return
	}
	o.s.NoteAs(story.Message("gateway", "client", fmt.Sprint(free, " free")), "", "%s: %d free", call, free)
}
