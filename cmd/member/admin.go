package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/admin"
)

// operate implements "member admin". It reads the same environment variables as the
// member, so it needs no flags when run in a member's container.
func operate(ctx context.Context, args []string, env func(string) string, out io.Writer) error {
	var at, token string
	var secure tlsConfig
	flags := flag.NewFlagSet("member admin", flag.ContinueOnError)
	flags.SetOutput(out)
	flags.StringVar(&at, "at", "", "`host:port` of any member of the cluster (default: the port of MEMBER_ADDRESS on this machine)")
	flags.StringVar(&token, "dashboard-token", "", "the members' dashboard `token`; prefer setting MEMBER_DASHBOARD_TOKEN")
	secure.flags(flags)
	mine, question := split(flags, args)
	if err := errors.Join(environ(flags, env), flags.Parse(mine)); err != nil {
		return err
	}
	address := cmp.Or(at, nearby(env("MEMBER_ADDRESS")))
	config, err := secure.toward(address)
	if err != nil {
		return err
	}
	var answer bytes.Buffer
	err = admin.Run(ctx, admin.Config{Address: address, TLS: config, Token: token, Command: "member admin"}, question, &answer)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(&answer, "\nConnection flags:")
		flags.SetOutput(&answer)
		flags.PrintDefaults()
	}
	say(out, strings.TrimSuffix(spoken(answer.String()), "\n"))
	return err
}

// split separates the arguments that belong to flags from the rest. It assumes that every
// flag takes a value.
func split(flags *flag.FlagSet, args []string) (mine, others []string) {
	for i := 0; i < len(args); i++ {
		name, _, whole := strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		if !strings.HasPrefix(args[i], "-") || flags.Lookup(name) == nil {
			others = append(others, args[i])
			continue
		}
		if mine = append(mine, args[i]); !whole && i+1 < len(args) {
			i++
			mine = append(mine, args[i])
		}
	}
	return mine, others
}

// nearby returns the address at which to dial a local member that listens on address, or
// "" if the port is unknown.
func nearby(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || port == "0" {
		return ""
	}
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}
