package cli

import (
	"errors"
	"flag"
	"slices"
	"strings"
)

// AsksForHelp reports whether arg is a flag such as -h.
func AsksForHelp(arg string) bool { return slices.Contains([]string{"-h", "-help", "--help"}, arg) }

// PrintUsage prints a command's flags, given the error that it has returned for -h. It returns any other error.
func (a *App) PrintUsage(err error) error {
	if h, ok := errors.AsType[*HelpError](err); ok {
		h.Flags.VisitAll(func(f *flag.Flag) {
			value, text := flag.UnquoteUsage(f)
			if !slices.Contains([]string{"", "0", "false"}, f.DefValue) {
				text += " (default " + f.DefValue + ")"
			}
			a.Term.Printf("\n  %s\n%s\n", strings.TrimSpace("-"+f.Name+" "+value), a.Term.Wrap(text, "      "))
		})
		return nil
	}
	if u, ok := errors.AsType[*UsageError](err); ok { // the command has no flags; show its usage message
		a.Term.Println(a.Term.Wrap(u.Error(), "  "))
		return nil
	}
	return err
}
