package remote_test

import (
	"crypto/tls"
	"errors"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestValidate(t *testing.T) {
	for _, row := range []struct {
		name   string
		config *remote.Config
		want   []string // substrings of the error; empty if the config is valid
	}{
		{"default", remote.Configure("127.0.0.1", 0), nil},
		{"zero client", &remote.Config{Client: true}, nil},
		{"advertised", remote.Configure("0.0.0.0", 80, remote.WithAdvertised("shop.example:80")), nil},
		{"the host is empty", remote.Configure("", 0), []string{"the host is empty", "Config.Client"}},
		{"any host", remote.Configure("0.0.0.0", 0), []string{"WithAdvertised"}},
		{"port", remote.Configure("x", 65536), []string{"port 65536", "1 to 65535"}},
		{"advertised without a port", remote.Configure("x", 1, remote.WithAdvertised("y")), []string{`"y" is not a dialable host:port`}},
		{"advertised unspecified", remote.Configure("0.0.0.0", 1, remote.WithAdvertised("0.0.0.0:1")), []string{`"0.0.0.0:1" is not a dialable host:port`}},
		{"advertised unspecified, IPv6", remote.Configure("::", 1, remote.WithAdvertised("[::]:1")), []string{`"[::]:1" is not a dialable host:port`}},
		{"advertised port", remote.Configure("x", 1, remote.WithAdvertised("x:80900")), []string{`"x:80900" is not a dialable host:port`}},
		{"advertised service", remote.Configure("x", 1, remote.WithAdvertised("x:no-service")), []string{`"x:no-service" is not a dialable host:port`}},
		{"advertised name", remote.Configure("x", 1, remote.WithAdvertised("x:https")), nil},
		{"kind without props", remote.Configure("x", 1, remote.WithKinds(map[string]*actor.Props{"k": nil})), []string{`kind "k"`}},
		{"types", remote.Configure("x", 1, remote.WithTypes(nil)), []string{"got nil"}},
		{"TLS", remote.Configure("x", 1, remote.WithTLS(&tls.Config{})), []string{"set Certificates", "set RootCAs"}},
		{"service", remote.Configure("x", 1, remote.WithService(&echoDesc, prefixFunc(nil))), nil},
		{"nil service", remote.Configure("x", 1, remote.WithService(nil, 1)), []string{"no description", "WithService"}},
		{"service of another type", remote.Configure("x", 1, remote.WithService(&echoDesc, 1)), []string{"int does not implement remote_test.echoService"}},
		{"service twice", remote.Configure("x", 1, remote.WithService(&echoDesc, prefixFunc(nil)), remote.WithService(&echoDesc, prefixFunc(nil))),
			[]string{"two services are named test.Echo"}},
		{"everything", remote.Configure("", -1, remote.WithMaxMessageBytes(1), remote.WithQueueBytes(-1),
			func(c *remote.Config) { c.Lanes, c.Heartbeat, c.DeadAfter = 17, 2*time.Second, time.Second }),
			[]string{"the host is empty", "port -1", "lane count 17", "message size limit 1;", "WithQueueBytes", "DeadAfter (1s)"}},
	} {
		err := row.config.Validate()
		if row.want == nil && err != nil {
			t.Errorf("%s: got %v, want nil", row.name, err)
		}
		for _, text := range row.want {
			if err == nil || !strings.Contains(err.Error(), text) {
				t.Errorf("%s: got %v, want it to contain %q", row.name, err, text)
			}
		}
	}
}

func TestWithCopies(t *testing.T) {
	base := remote.Configure("x", 1, remote.WithTypes(1))
	copied := base.With(remote.WithTypes(2), remote.WithService(&echoDesc, prefixFunc(nil)), remote.WithKinds(map[string]*actor.Props{"k": nil}), asClient)
	if len(base.Types) != 1 || len(base.Services) != 0 || base.Kinds != nil || base.Client {
		t.Errorf("the original became %+v", base)
	}
	if len(copied.Types) != 2 || len(copied.Services) != 1 || len(copied.Kinds) != 1 || !copied.Client || copied.Network == nil {
		t.Errorf("the copy is %+v", copied)
	}
}

// Two nodes can share a Config, and a failed Start can be retried.
func TestStartReportsAllErrors(t *testing.T) {
	bubble(t, func(t *testing.T, n *testkit.Network) {
		config := remote.Configure("a", 4000, remote.WithNetwork(n.Host("a")))
		first, second := start(t, config), prepare(t, config)
		if err := second.Start(t.Context()); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("got %v, want an address-in-use error", err)
		}
		bad := prepare(t, config.With(func(c *remote.Config) { c.Lanes = 99 }))
		if err := bad.Start(t.Context()); !errors.Is(err, syscall.EADDRINUSE) || !strings.Contains(err.Error(), "lane count 99") {
			t.Errorf("got %v, want both errors", err)
		}
		other := remote.New(first.system, config.With(func(c *remote.Config) { c.Port = 0 }))
		if err := other.Start(t.Context()); !errors.Is(err, actor.ErrNameTaken) || first.Address() != "a:4000" {
			t.Errorf("a second Remote for one system: got %v, and the first is at %s", err, first.Address())
		}
		if err := first.Stop(t.Context()); err != nil {
			t.Fatal(err)
		}
		if err := second.Start(t.Context()); err != nil {
			t.Errorf("once the port is free: %v", err)
		}
		again := remote.New(first.system, config.With(func(c *remote.Config) { c.Port = 0 }))
		if err := again.Start(t.Context()); err != nil {
			t.Errorf("Start after the system's first Remote has stopped: %v", err)
		}
		if err := again.Stop(t.Context()); err != nil {
			t.Error(err)
		}
	})
}
