package dashboard_test

import (
	"context"
	"encoding/json"
	"log/slog"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

const password = "sixteen bytes or more"

// command runs an admin command on a member and decodes the JSON result into answer.
func (g *fixture) command(member int, request *dashboardpb.AskRequest, answer any) (text string, err error) {
	g.t.Helper()
	conn, err := g.client.Remote().Dial(testkit.NodeAddress(member))
	require.NoError(g.t, err)
	defer conn.Close()
	ctx, cancel := context.WithTimeout(g.t.Context(), time.Minute)
	defer cancel()
	ctx = metadata.AppendToOutgoingContext(ctx, "protocluster-dashboard-token", password)
	reply, err := dashboardpb.NewReporterClient(conn).Ask(ctx, request)
	if err != nil {
		return "", err
	}
	assert.NotContains(g.t, reply.GetText()+string(reply.GetJson()), secret)
	assert.NotContains(g.t, string(reply.GetJson()), ":null", "empty lists must be [], so that scripts can iterate over them")
	require.NoError(g.t, json.Unmarshal(reply.GetJson(), answer), "%s", reply.GetJson())
	return reply.GetText(), nil
}

type roll struct {
	Cluster, Asked string
	Members        []struct {
		Name, Address, Status, Why, Version string
		Answers, Ready                      bool
		Identities                          int
		LeaseSeconds, AgeSeconds            float64
	}
}

func TestAsk_Members(t *testing.T) {
	open(t, 3, func(g *fixture) {
		at := g.visit(30)
		for asked := range 3 {
			var all roll
			text, err := g.command(asked, &dashboardpb.AskRequest{Command: "members"}, &all)
			require.NoError(t, err)
			require.Len(t, all.Members, 3)
			total := 0
			for i, m := range all.Members {
				assert.Equal(t, testkit.NodeAddress(i), m.Address)
				assert.True(t, m.Answers && m.Ready, "%+v", m)
				assert.Positive(t, m.LeaseSeconds)
				assert.Contains(t, strings.Join(strings.Fields(text), " "), m.Name+" "+m.Address+" up ")
				total += m.Identities
			}
			assert.Equal(t, len(at), total)
			assert.Equal(t, testkit.NodeAddress(asked), all.Asked)
		}
		var all roll
		text, err := g.command(0, &dashboardpb.AskRequest{Command: "members"}, &all)
		require.NoError(t, err)
		assert.True(t, strings.HasPrefix(text, "Healthy: 30 identities on 3 members."), "%s", text)
		g.Pause(2)
		text, err = g.command(0, &dashboardpb.AskRequest{Command: "members"}, &all)
		require.NoError(t, err)
		assert.True(t, strings.HasPrefix(text, testkit.NodeAddress(2)+" is not responding."), "%s", text)
		g.Resume(2)
	})
}

func TestAsk_Where(t *testing.T) {
	open(t, 3, func(g *fixture) {
		at := g.visit(30)
		var found struct {
			Where, Answer, Placement string
			Stays                    []struct{ Name, Address, Why string }
		}
		for id, address := range at {
			text, err := g.command(1, &dashboardpb.AskRequest{Command: "where", Argument: id.String()}, &found)
			require.NoError(t, err)
			require.Equal(t, address, found.Where)
			assert.True(t, strings.HasSuffix(found.Placement, "placement assigns this identity to "+found.Stays[0].Name), "%s", found.Placement)
			assert.Contains(t, text, id.String()+" is on "+found.Stays[0].Name+".")
		}
		text, err := g.command(1, &dashboardpb.AskRequest{Command: "where", Argument: "user/nobody"}, &found)
		require.NoError(t, err)
		assert.Contains(t, text, "user/nobody is not active; the next message will activate it")
		text, err = g.command(1, &dashboardpb.AskRequest{Command: "where", Argument: "cat/1"}, &found)
		require.NoError(t, err)
		assert.Contains(t, text, "no member that is up hosts kind cat")
		_, err = g.command(1, &dashboardpb.AskRequest{Command: "where", Argument: "nobody"}, &found)
		assert.Equal(t, codes.InvalidArgument, status.Code(err), "%v", err)

		host := g.NodeOf(g.client, user(1))
		g.Crash(host)
		testkit.Advance(10 * time.Second)
		g.ask(user(1), secret)
		text, err = g.command((host+1)%3, &dashboardpb.AskRequest{Command: "where", Argument: "user/1"}, &found)
		require.NoError(t, err)
		assert.Contains(t, text, "when "+testkit.NodeAddress(host)+" left the cluster", "activation reason")
	})
}

// A dry run predicts exactly what the drain then does.
func TestAsk_Drain(t *testing.T) {
	var leaving sync.WaitGroup
	open(t, 3, func(g *fixture) {
		at := g.visit(100)
		g.reporters[1].OnDrain(func() { leaving.Go(func() { g.Leave(1) }) })
		inspect.Of(g.Node(1).Cluster).DrainTime.Store(int64(5 * time.Minute))
		type departure struct {
			Member       string
			Told, Left   bool
			DrainSeconds int
			Identities   int
			Heirs        []struct {
				Address    string
				Identities int
			}
		}
		var plan, done departure
		text, err := g.command(0, &dashboardpb.AskRequest{Command: "drain", Argument: "m2"}, &plan)
		require.NoError(t, err)
		assert.Contains(t, text, "Dry run: draining m2 would move these identities.")
		require.False(t, plan.Told)
		assert.Equal(t, 300, plan.DrainSeconds)
		require.Len(t, g.client.View().Members, 3, "a dry run must not drain the member")

		_, err = g.command(0, &dashboardpb.AskRequest{Command: "drain", Argument: "m4", Apply: true}, &done)
		require.ErrorContains(t, err, "the members are m1, m2, m3")
		text, err = g.command(0, &dashboardpb.AskRequest{Command: "drain", Argument: "m2", Apply: true}, &done)
		require.NoError(t, err)
		leaving.Wait()
		assert.Contains(t, text, "m2 left after ")
		assert.True(t, done.Told && done.Left)
		assert.Equal(t, plan.Heirs, done.Heirs)

		moved, total := make(map[string]int), 0
		for id, before := range at {
			if after := g.ask(id, secret).(string); before == testkit.NodeAddress(1) {
				moved[after]++
				total++
			} else {
				assert.Equal(t, before, after, "%s must not move", id)
			}
		}
		predicted := make(map[string]int)
		for _, h := range plan.Heirs {
			predicted[h.Address] = h.Identities
		}
		assert.Equal(t, moved, predicted)
		assert.Equal(t, total, plan.Identities)
	}, func(c *fixtureConfig) {
		c.reporter.Token, c.page.Token = password, password
	})
}

// Without TLS or a token, a remote caller has read-only access.
func TestAsk_DrainRequiresAuthorization(t *testing.T) {
	open(t, 2, func(g *fixture) {
		g.reporters[1].OnDrain(func() { t.Error("an unauthorized caller drained the member") })
		_, err := g.command(0, &dashboardpb.AskRequest{Command: "drain", Argument: "m2", Apply: true}, nil)
		assert.Equal(t, codes.PermissionDenied, status.Code(err), "%v", err)
		_, err = g.command(0, &dashboardpb.AskRequest{Command: "weather"}, nil)
		assert.Equal(t, codes.Unimplemented, status.Code(err), "%v", err)
	})
}

// hidden is a value that redacts itself in logs.
type hidden string

func (hidden) LogValue() slog.Value { return slog.StringValue("***") }

// Warnings include their attributes, even those added with Logger.With.
func TestReporter_LogKeepsAttributes(t *testing.T) {
	open(t, 1, func(g *fixture) {
		log := slog.New(g.reporters[0].Log(slog.DiscardHandler)).With("name", "m1", "store", "etcd")
		log.WithGroup("seat").With("epoch", 7).Warn("the lease has ended", "token", hidden("abc"), slog.Group("by", "ms", 3))
		log.Warn("it is back", slog.Attr{})
		text, err := g.command(0, &dashboardpb.AskRequest{Command: "failures"}, new(struct{}))
		require.NoError(t, err)
		assert.Contains(t, text, "the lease has ended store=etcd seat.epoch=7 seat.token=*** seat.by.ms=3\n")
		assert.Contains(t, text, "it is back store=etcd\n")
	})
}

func TestAsk_Failures(t *testing.T) {
	open(t, 2, func(g *fixture) {
		var got struct {
			Failures []struct{ Member, Level, Text string }
		}
		text, err := g.command(0, &dashboardpb.AskRequest{Command: "failures"}, &got)
		require.NoError(t, err)
		assert.Contains(t, text, "No member has logged a warning")
		for i, name := range []string{"m1", "m2"} {
			log := slog.New(g.reporters[i].Log(slog.DiscardHandler)).With("name", name)
			log.Info("all is well")
			for n := range 80 {
				testkit.Advance(time.Second)
				log.Warn("seat: the lease has ended", "epoch", n)
			}
		}
		text, err = g.command(0, &dashboardpb.AskRequest{Command: "failures"}, &got)
		require.NoError(t, err)
		require.Len(t, got.Failures, 100)
		assert.Equal(t, "m1", got.Failures[0].Member)
		assert.Equal(t, "seat: the lease has ended epoch=60", got.Failures[0].Text)
		assert.True(t, strings.HasSuffix(text, "m2  WARN  seat: the lease has ended epoch=79\n"), "the newest warning must come last: %s", text)
		assert.NotContains(t, text, "all is well")
	})
}
