package service

import (
	"flag"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// parseWith parses the flags of a service that has the given defaults and a flag of its own.
func parseWith(defaults, args []string, env map[string]string, out io.Writer) (*config, error) {
	p := testProgram(args, environment(env), out)
	WithDefaults(defaults...)(p)
	WithFlags(func(f *flag.FlagSet) { f.String("bank", "", "the bank's `URL`") })(p)
	return parseConfig(p)
}

func TestWithDefaults_Precedence(t *testing.T) {
	defaults := []string{"-name=default", "-cluster=default", "--drain=1s", "-drain=2s", "-parent", "-bank=a=b", "-api=127.0.0.1:9090"}
	c, err := parseWith(defaults, []string{"-name", "flag"}, map[string]string{"MEMBER_NAME": "env", "MEMBER_CLUSTER": "env"}, io.Discard)
	require.NoError(t, err)
	assert.Equal(t, []any{"flag", "env", 2 * time.Second, true, "a=b", "127.0.0.1:9090"},
		[]any{c.name, c.cluster, c.drain, c.parent, c.flagSet.Lookup("bank").Value.String(), c.api.address})
	assert.True(t, c.api.nextFree, "a default port is replaced if it is in use")
}

func TestWithDefaults_Help(t *testing.T) {
	var out strings.Builder
	_, err := parseWith([]string{"-provider=etcd", "-name=ada", "-store=postgres://shop:hunter2@db/shop"}, []string{"-help"}, nil, &out)
	require.ErrorIs(t, err, flag.ErrHelp)
	assert.Contains(t, out.String(), `(default "etcd")`)
	assert.Contains(t, out.String(), `display name of this member (default "ada")`)
	assert.NotContains(t, out.String(), "hunter2")
}

func TestWithDefaults_InvalidEntries(t *testing.T) {
	_, err := parseWith([]string{"provider=etcd", "-provider etcd", "-colour=red", "-provider", "-drain=soon", ""}, nil, nil, io.Discard)
	require.EqualError(t, err, `member: entry 1 of service.WithDefaults does not have the form -name=value
member: entry 2 of service.WithDefaults does not have the form -name=value
member: service.WithDefaults: unknown flag -colour; see -help
member: service.WithDefaults: -provider has no value; use -provider=VALUE
member: service.WithDefaults: invalid value for -drain: parse error
member: entry 6 of service.WithDefaults does not have the form -name=value`)
}

func TestWithDefaults_AnotherProvider(t *testing.T) {
	defaults := []string{"-provider=etcd", "-etcd=etcd.example:2379"}
	c, err := parseWith(defaults, []string{"-provider", "consul"}, nil, io.Discard)
	require.NoError(t, err)
	_, err = c.clusterConfig(t.Context())
	require.NoError(t, err)
	c, err = parseWith(defaults, []string{"-provider", "consul", "-etcd", "etcd.example:2379"}, nil, io.Discard)
	require.NoError(t, err)
	_, err = c.clusterConfig(t.Context())
	require.ErrorContains(t, err, "-etcd does not apply")
}

func TestWithDefaults_ReplaceDerivedDefaults(t *testing.T) {
	c, err := parseWith([]string{"-store=postgres://db/shop", "-shutdown-delay=0s"},
		[]string{"-address=0.0.0.0:7000", "-api=0.0.0.0:8080", "-provider=kubernetes"}, nil, io.Discard)
	require.NoError(t, err)
	assert.Zero(t, c.shutdownDelay)
}

func TestWithDefaults_Subcommands(t *testing.T) {
	t.Chdir(t.TempDir())
	p := testProgram([]string{"state", "user/1"}, environment(nil), io.Discard)
	WithDefaults("-store=other.db")(p)
	require.ErrorContains(t, command(t.Context(), p, nil), "other.db")
}

func TestWithDefaults_HelpHidesSecrets(t *testing.T) {
	var out strings.Builder
	p := testProgram([]string{"-help"}, environment(nil), &out)
	WithDefaults("-dashboard-token=a hunter2", "-bank-key=hunter2", "-store=host=db password=hunter2", "-tls-key=key.pem")(p)
	WithFlags(func(f *flag.FlagSet) { f.String("bank-key", "", "the bank's API `key`") })(p)
	_, err := parseConfig(p)
	require.ErrorIs(t, err, flag.ErrHelp)
	assert.NotContains(t, out.String(), "hunter2")
	assert.Contains(t, out.String(), `(default "key.pem")`)
}

func TestStore_MustNotBeEmpty(t *testing.T) {
	_, err := parseConfig(testProgram([]string{"-store="}, environment(nil), io.Discard))
	require.ErrorContains(t, err, "-store is empty")

	c, err := parseConfig(testProgram(nil, environment(map[string]string{"MEMBER_STORE": ""}), io.Discard))
	require.NoError(t, err)
	assert.NotEmpty(t, c.store, "an empty variable leaves the default")
}
