package service

import (
	"context"
	"crypto/tls"
	"flag"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/grpc"
	"google.golang.org/grpc/health/grpc_health_v1"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

// typedKinds returns a kind that -api and -gateway would serve.
func typedKinds(state.Store) []cluster.Kind {
	kind := cluster.NewKind("health", actor.PropsFromFunc(func(actor.Context) {}))
	kind.Service = grpc_health_v1.File_grpc_health_v1_health_proto.Services().Get(0)
	return []cluster.Kind{kind}
}

func allowAll(context.Context, cluster.Identity, string) error { return nil }

// An authorizer doesn't protect the member port, on which an outsider could call an internal method or run an admin command.
// Each refusal comes before its port opens.
func TestRun_RefusesUnprotectedPorts(t *testing.T) {
	authorizer := WithGateway(gateway.WithAuthorizer(allowAll))
	quiet := func(p *program.Program) { p.Getenv, p.Stdout = environment(nil), io.Discard }
	for _, row := range []struct {
		args   string
		option Option
		want   string
	}{
		{"-address=0.0.0.0:7000 -advertise=127.0.0.1:7000", authorizer, "enable TLS with -tls-cert"},
		{"-api=0.0.0.0:8080", quiet, "-api 0.0.0.0:8080 is not a loopback address"},
		{"-gateway=:9000", quiet, "-gateway :9000 is not a loopback address"},
	} {
		args := append([]string{"-store=:memory:", "-api="}, strings.Fields(row.args)...)
		err := Run(t.Context(), "shop", typedKinds, WithArgs(args...), row.option, quiet)

		for _, want := range []string{row.want, "TLS", "-insecure", "MEMBER_INSECURE=true", "remote.WithInsecure()"} {
			require.ErrorContains(t, err, want, row.args)
		}
	}
}

func TestConfig_CheckExposure(t *testing.T) {
	const open, sharedCA = "could call every grain", "set -gateway-ca"
	var (
		withTLS       = WithRemote(remote.WithTLS(new(tls.Config)))
		authorizer    = WithGateway(nil, gateway.WithAuthorizer(allowAll))
		authenticator = WithGateway(gateway.WithAuthenticator(func(context.Context, http.Header) (string, error) { return "ada", nil }))
		interceptor   = WithGateway(gateway.WithInterceptors(
			func(ctx context.Context, r any, _ *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
				return next(ctx, r)
			}, nil))
		variable = func(p *program.Program) { p.Getenv = environment(map[string]string{"MEMBER_INSECURE": "true"}) }
		ownFlag  = WithFlags(func(flags *flag.FlagSet) { flags.Bool("insecure", false, "skip the bank's certificate") })
		noGrains = func(p *program.Program) { p.Kinds = func(state.Store) []cluster.Kind { return nil } }
	)
	for _, row := range []struct {
		name, args string
		opts       []Option
		want       string // "" means no error
	}{
		{"no flags", "", nil, ""},
		{"loopback", "-api=localhost:8080 -gateway=[::1]:9000", nil, ""},
		{"every interface", "-api=:8080", nil, open},
		{"a name", "-gateway=shop.example:9000", nil, open},
		{"an interceptor, which may only log", "-api=:8080", []Option{interceptor}, open},
		{"an authorizer", "-api=:8080 -gateway=:9000", []Option{authorizer}, ""},
		{"an authenticator", "-api=:8080 -gateway=:9000", []Option{authenticator}, ""},
		{"only public routes", "-api=:8080", []Option{noGrains}, ""},
		{"the flag", "-api=:8080 -insecure", nil, ""},
		{"the variable", "-api=:8080", []Option{variable}, ""},
		{"the option", "-api=:8080", []Option{WithRemote(remote.WithInsecure())}, ""},
		{"the program's own flag", "-api=:8080 -insecure", []Option{ownFlag}, open},
		{"TLS", "", []Option{withTLS}, ""},
		{"client certificates", "-api=:8080 -gateway=:9000 -gateway-ca=callers.pem", []Option{withTLS}, ""},
		{"TLS but not on the API", "-api=:8080 -api-plaintext", []Option{withTLS}, open},
		{"behind a proxy", "-api=:8080 -api-plaintext", []Option{withTLS, authorizer}, ""},
		{"the cluster's CA on the API", "-api=:8080", []Option{withTLS, authorizer}, sharedCA},
		{"the cluster's CA on the gateway", "-gateway=127.0.0.1:9000", []Option{withTLS}, sharedCA},
		{"the cluster's CA, insecure", "-gateway=:9000 -insecure", []Option{withTLS}, ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			p := testProgram(append(strings.Fields(row.args), "-store=:memory:"), environment(nil), io.Discard)
			p.Kinds = typedKinds
			for _, opt := range row.opts {
				opt(p)
			}
			c, err := parseConfig(p)
			require.NoError(t, err)
			config, err := c.clusterConfig(t.Context())
			require.NoError(t, err)

			if err := c.checkExposure(config); row.want == "" {
				assert.NoError(t, err)
			} else {
				assert.ErrorContains(t, err, row.want)
			}
		})
	}
}
