package service

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/internal/ports"
	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/identitylookup/partition"
	"github.com/protocluster/workshop/pkg/protocluster/state"
)

func environment(values map[string]string) func(string) string {
	return func(name string) string { return values[name] }
}

// testProgram returns a service without kinds.
func testProgram(args []string, env func(string) string, out io.Writer) *program.Program {
	return &program.Program{Name: "member", Kinds: func(state.Store) []cluster.Kind { return nil }, Args: args, Getenv: env, Stdout: out, Stderr: out}
}

// parse parses the flags of a service that has no database file and no API port.
func parse(args []string, env func(string) string, out io.Writer) (*config, error) {
	return parseConfig(testProgram(append([]string{"-store=:memory:", "-api="}, args...), env, out))
}

func unusedAddress(t *testing.T) string {
	t.Helper()
	return fmt.Sprint("127.0.0.1:", ports.Reserve(t, 1)[0])
}

func TestParseConfig_FlagOverridesEnvironment(t *testing.T) {
	env := environment(map[string]string{"MEMBER_NAME": "from-env", "MEMBER_LOG_LEVEL": "debug", "MEMBER_DRAIN": "3s"})
	c, err := parse([]string{"-name", "from-flag"}, env, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if c.name != "from-flag" || c.logLevel != slog.LevelDebug || c.drain != 3*time.Second {
		t.Errorf("name, log level, drain = %q, %v, %v; want from-flag, DEBUG, 3s", c.name, c.logLevel, c.drain)
	}
	if c.cluster != "member" || c.address != "127.0.0.1:0" {
		t.Errorf("cluster, address = %q, %q; want the defaults", c.cluster, c.address)
	}
}

func TestConfig_SelectsProviderAndLookup(t *testing.T) {
	env := environment(map[string]string{"MEMBER_PROVIDER": "consul", "MEMBER_CONSUL": "127.0.0.1:8501", "MEMBER_CONSUL_PREFIX": "rooms"})
	c, err := parse([]string{"-lookup", "partition"}, env, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	config, err := c.clusterConfig(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	if _, ok := config.Provider.(cluster.ViewStore); !ok {
		t.Errorf("provider is %T, want a cluster.ViewStore", config.Provider)
	}
	if _, ok := config.Lookup.(*partition.Lookup); !ok {
		t.Errorf("lookup is %T, want *partition.Lookup", config.Lookup)
	}
}

func TestParseConfig_InvalidEnvironmentAndArguments(t *testing.T) {
	_, err := parse([]string{"start"}, environment(map[string]string{"MEMBER_DRAIN": "soon"}), io.Discard)
	if err == nil || !strings.Contains(err.Error(), `MEMBER_DRAIN="soon"`) || !strings.Contains(err.Error(), `unexpected argument "start"`) {
		t.Errorf("error = %v, want one that names MEMBER_DRAIN and the argument", err)
	}
}
