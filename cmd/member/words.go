package main

import (
	"io"
	"log/slog"
	"strings"
	"time"
)

// spoken prepares a message from the library for an operator. It masks secrets, and
// replaces the names of Go options with the flags that set them.
func spoken(text string) string {
	return strings.NewReplacer(
		"by WithToken, WithTokenFile,", "by -consul-token-file,",
		"WithTokenFile", "-consul-token-file",
		"WithToken", "-consul-token-file",
		"WithAddress", "-consul",
		"WithPrefix", "-consul-prefix",
		"WithEndpoints", "-etcd",
		"set them by Username and Password or PasswordFile", "set them by -etcd-user and -etcd-password-file",
		"set Username and a password", "set -etcd-user and -etcd-password-file",
		"set Username", "set -etcd-user",
		"set Password, PasswordFile", "set -etcd-password-file",
		"set Server", "set -kubernetes",
		"see Config.Server", "see -kubernetes",
		"set TokenFile", "set -kubernetes-token-file",
		`WithAdvertised("host:port")`, "-advertise host:port",
		"WithAdvertised", "-advertise",
		"WithKinds (or WithClusterKind)", "-kinds",
		"set Bind", "set -bind",
		"set Advertise to", "set -bind to",
		"neither Bind nor", "neither -bind nor",
		"partition.New()", "-lookup "+bySeal,
		"disthash.New()", "-lookup "+byHash,
		"consul.New()", "-provider "+byConsul,
		"set Config.Address to host:port of any node",
		"add -at host:port of any member, or set MEMBER_ADDRESS as the member of this machine has it",
		"not joined; call Join or Connect first", "it has not begun to join yet",
	).Replace(redact(text))
}

// attribute is a ReplaceAttr function that applies spoken to errors and masks secrets in
// strings.
func attribute(_ []string, a slog.Attr) slog.Attr {
	if err, ok := a.Value.Any().(error); ok {
		a.Value = slog.StringValue(spoken(err.Error()))
	} else if a.Value.Kind() == slog.KindString {
		a.Value = slog.StringValue(redact(a.Value.String()))
	}
	return a
}

// lastWords is how long the program waits for a blocked output before it exits.
const lastWords = time.Second

// say writes a line to out, giving up after lastWords.
func say(out io.Writer, text string) {
	said := make(chan struct{})
	go func() {
		defer close(said)
		_, _ = io.WriteString(out, text+"\n") // there is nowhere to report a failure
	}()
	late := time.NewTimer(lastWords)
	defer late.Stop()
	select {
	case <-said:
	case <-late.C:
	}
}
