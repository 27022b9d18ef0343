package service

import (
	"io"
	"log/slog"
	"strings"
	"time"
)

// forOperator prepares a message from the library for an operator. It masks secrets, and
// replaces the names of Go options with the flags that set them.
func forOperator(text string) string {
	return strings.NewReplacer(
		"WithToken, WithTokenFile,", "-consul-token-file,",
		"WithTokenFile", "-consul-token-file",
		"WithToken", "-consul-token-file",
		"WithAddress", "-consul",
		"WithMaxIdentityBytes", "-max-identity-bytes",
		"WithEndpoints", "-etcd",
		"check Username, Password, PasswordFile", "check -etcd-user, -etcd-password-file",
		"set Username and a password", "set -etcd-user and -etcd-password-file",
		"set Username", "set -etcd-user",
		"set Password, PasswordFile", "set -etcd-password-file",
		"set Server", "set -kubernetes",
		"see Config.Server", "see -kubernetes",
		"set TokenFile", "set -kubernetes-token-file",
		`WithAdvertised("host:port")`, "-advertise host:port",
		"WithAdvertised", "-advertise",
		"WithKinds (or WithClusterKind)", "-kinds (or the kinds passed to service.Main)",
		"set Bind", "set -bind",
		"set Advertise to", "set -bind to",
		"neither Bind nor", "neither -bind nor",
		"partition.New()", "-lookup "+lookupPartition,
		"disthash.New()", "-lookup "+lookupDisthash,
		"consul.New()", "-provider "+providerConsul,
		"set Config.Address to host:port of any node",
		"add -at host:port of any member, or set MEMBER_ADDRESS to the address of the local member",
		"not joined; call Join or Connect first", "the node has not started joining yet",
	).Replace(redact(text))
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
	timer := time.NewTimer(writeTimeout)
	defer timer.Stop()
	select {
	case <-done:
	case <-timer.C:
	}
}
