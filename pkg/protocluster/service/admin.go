package service

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"net"
	"strings"

	"github.com/protocluster/workshop/internal/program"
	"github.com/protocluster/workshop/pkg/protocluster/admin"
)

// runAdmin implements the admin subcommand. It reads the same environment variables as the
// member, so it needs no flags when run in a member's container.
func runAdmin(ctx context.Context, p *program.Program) error {
	args, env, out, name := p.Args[1:], getenv(p), p.Stdout, p.Name+" admin"
	var at, token string
	var secure tlsConfig
	flags := flag.NewFlagSet(name, flag.ContinueOnError)
	flags.SetOutput(out)
	flags.StringVar(&at, "at", "", "`host:port` of any member of the cluster "+
		"(default: the port of MEMBER_ADDRESS on this machine, or a member that the database provider lists)")
	flags.StringVar(&token, "dashboard-token", "", "the members' dashboard `token`; prefer setting MEMBER_DASHBOARD_TOKEN")
	secure.flags(flags)
	flagArgs, commandArgs := split(flags, args)
	if err := errors.Join(environ(flags, env), flags.Parse(flagArgs)); err != nil {
		return err
	}
	address := cmp.Or(at, localAddress(env("MEMBER_ADDRESS")))
	if address == "" {
		address = discover(ctx, p)
	}
	config, err := secure.clientConfig(address)
	if err != nil {
		return err
	}
	var answer bytes.Buffer
	err = admin.Run(ctx, admin.Config{Address: address, TLS: config, Token: token, Command: name}, commandArgs, &answer)
	if errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(&answer, "\nConnection flags:")
		flags.SetOutput(&answer)
		flags.PrintDefaults()
	}
	printLine(out, strings.TrimSuffix(forOperator(answer.String()), "\n"))
	return err
}

// split separates the arguments that belong to flags from the rest. It assumes that every
// flag takes a value.
func split(flags *flag.FlagSet, args []string) (flagArgs, others []string) {
	for i := 0; i < len(args); i++ {
		name, _, hasValue := strings.Cut(strings.TrimLeft(args[i], "-"), "=")
		if !strings.HasPrefix(args[i], "-") || flags.Lookup(name) == nil {
			others = append(others, args[i])
			continue
		}
		if flagArgs = append(flagArgs, args[i]); !hasValue && i+1 < len(args) {
			i++
			flagArgs = append(flagArgs, args[i])
		}
	}
	return flagArgs, others
}

// localAddress returns the address at which to dial a local member that listens on address, or
// "" if the port is unknown.
func localAddress(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil || port == "0" {
		return ""
	}
	if ip := net.ParseIP(host); host == "" || ip != nil && ip.IsUnspecified() {
		host = "127.0.0.1"
	}
	return net.JoinHostPort(host, port)
}
