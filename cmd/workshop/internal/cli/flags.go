package cli

import (
	"errors"
	"flag"
	"fmt"
	"io"
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// ParseFlags parses a command's flags, which may appear anywhere in args, and returns the
// remaining arguments.
func ParseFlags(name string, args []string, define func(f *flag.FlagSet)) ([]string, error) {
	f := flag.NewFlagSet(name, flag.ContinueOnError)
	f.SetOutput(io.Discard)
	define(f)
	var rest []string
	for {
		err := f.Parse(args)
		if err != nil {
			has := false
			f.VisitAll(func(*flag.Flag) { has = true })
			switch {
			case errors.Is(err, flag.ErrHelp):
				return nil, &HelpError{f}
			case !has:
				return nil, Usagef("%s takes no flags, only an optional argument such as kinds", name)
			}
			return nil, Usagef("%s: %v; run \"go tool workshop %s -h\" to list its flags", name, err, name)
		}
		if f.NArg() == 0 {
			return rest, nil
		}
		rest, args = append(rest, f.Arg(0)), f.Args()[1:]
	}
}

// OneOf returns the parser of a flag that has a fixed set of values.
func OneOf[T ~string](value *T, allowed []T) func(string) error {
	return func(text string) error {
		if !slices.Contains(allowed, T(text)) {
			return fmt.Errorf("use %s", terminal.Series(allowed, "or"))
		}
		*value = T(text)
		return nil
	}
}

// WasGiven reports whether the command line has the named flag.
func WasGiven(flags *flag.FlagSet, name string) (given bool) {
	flags.Visit(func(f *flag.Flag) { given = given || f.Name == name })
	return given
}

// A HelpError is returned by [ParseFlags] when the arguments ask for help.
type HelpError struct{ Flags *flag.FlagSet }

func (e *HelpError) Error() string { return "help requested for " + e.Flags.Name() }
