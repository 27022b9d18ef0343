package service

import (
	"io"
	"log/slog"
	"strings"
	"time"
)

// A hint is a phrase in one of the library's errors that names a Go option.
type hint struct {
	before, option, after string // the parts of the phrase
	flag                  string // what replaces option
}

// hints lists the phrases that forOperator changes. The library's errors and the application's
// wrap each other, and cross the network as text, so only the wording tells them apart. Each
// phrase must be long enough not to occur in an application's error.
//
//nolint:gochecknoglobals // read-only table
var hints = [...]hint{
	{"does not recognize the token; set a valid one with ", "WithToken, WithTokenFile", ",", "-consul-token-file"},
	{"contains credentials or a query; use ", "WithToken", " or ", "-consul-token-file"},
	{"is not registered in that datacenter; use ", "WithAddress", " to select an agent", "-consul"},
	{"is Consul listening there? see ", "WithAddress", "", "-consul"},
	{"is etcd listening there? see ", "WithEndpoints", "", "-etcd"},
	{"rejected the username or password; check ", "Username, Password, PasswordFile", " and ", "-etcd-user, -etcd-password-file"},
	{"requires authentication; set ", "Username and a password", ", or ", "-etcd-user and -etcd-password-file"},
	{"etcd: a password is set without a username; set ", "Username", " or ", "-etcd-user"},
	{"has no password; set ", "Password, PasswordFile", " or ", "-etcd-password-file"},
	{"are not set; set ", "Server", ", for example to http://127.0.0.1:8001", "-kubernetes"},
	{"is the API server listening there? see ", "Config.Server", "", "-kubernetes"},
	{"could not authenticate the node; set ", "TokenFile", " to a service account", "-kubernetes-token-file"},
	{"; set ", "Bind", " to the address for gossip", "-bind"},
	{"automanaged: set ", "Advertise", " to this machine's address", "-bind"},
	{"neither ", "Bind", " nor the node's address names a specific host", "-bind"},
	{"; add ", `WithAdvertised("host:port")`, "", "-advertise host:port"},
	{"could call every actor; enable TLS with ", "remote.WithTLS", ", ", "-tls-cert, -tls-key and -tls-ca"},
	{"use a shorter one, or raise ", "WithMaxIdentityBytes", " on every node", "-max-identity-bytes"},
	{"; add it with ", "WithKinds (or WithClusterKind)", " on one of them", "-kinds (or the kinds passed to service.Main)"},
	{"cannot guarantee a single activation; use ", "partition.New()", "", "-lookup " + lookupPartition},
	{"a provider with a view store, such as ", "consul.New()", "", "-provider " + providerConsul},
	{"has none; change the provider or use ", "disthash.New()", "", "-lookup " + lookupDisthash},
	{"no identity lookup is configured; use one such as ", "disthash.New()", "", "-lookup " + lookupDisthash},
	{"admin: no address to connect to; ", "set Config.Address to host:port of any node", "",
		"add -at host:port of any member, or set MEMBER_ADDRESS to the address of the local member"},
	{"add members, or raise ", "Limits.MaxCalls", "", "-gateway-max-calls"},
	{"add members, or raise ", "Limits.MaxStreams", "",
		"-gateway-max-streams, and the limit on open files if that flag is higher already"},
	{"cluster: ", "not joined; call Join or Connect first", "", "the node has not started joining yet"},
}

// forOperator prepares a message for an operator. It masks secrets, and where the library
// names a Go option, it substitutes the flag that sets the option.
func forOperator(text string) string {
	text = redact(text)
	for _, h := range hints {
		if strings.Contains(text, h.option) {
			text = strings.ReplaceAll(text, h.before+h.option+h.after, h.before+h.flag+h.after)
		}
	}
	return text
}

// replaceAttr is a ReplaceAttr function that applies forOperator to errors and masks secrets in
// strings.
func replaceAttr(_ []string, a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		a.Value = slog.StringValue(forOperator(err.Error()))
	} else if a.Value.Kind() == slog.KindString {
		a.Value = slog.StringValue(redact(a.Value.String()))
	}
	return a
}

// writeTimeout is how long the program waits for a blocked output before it exits.
const writeTimeout = time.Second

// printLine writes a line to out, giving up after writeTimeout.
func printLine(out io.Writer, text string) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		_, _ = io.WriteString(out, text+"\n") // there is nowhere to report a failure
	}()
	select {
	case <-done:
	case <-time.After(writeTimeout):
	}
}
