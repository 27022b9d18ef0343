package service

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/inspect"
)

// variableName returns the name of the environment variable that sets a flag.
func variableName(flagName string) string {
	return "MEMBER_" + strings.ToUpper(strings.ReplaceAll(flagName, "-", "_"))
}

// otherVariables matches the MEMBER_ variables that are not flags of the main
// command: the one for "member admin -at", and those that Kubernetes defines for
// a Service named member.
var otherVariables = regexp.MustCompile(`^MEMBER_(AT|SERVICE_HOST|SERVICE_PORT(_.+)?|PORT(_\d+_.+)?)$`)

// lint returns the unknown MEMBER_ variables in environ, and the flags whose
// values begin or end with whitespace.
func lint(flags *flag.FlagSet, environ []string) (unknown, padded []string) {
	known := map[string]bool{}
	flags.VisitAll(func(f *flag.Flag) {
		known[variableName(f.Name)] = true
		if v := f.Value.String(); v != strings.TrimSpace(v) {
			padded = append(padded, f.Name)
		}
	})
	for _, entry := range environ {
		name, _, _ := strings.Cut(entry, "=")
		if strings.HasPrefix(strings.TrimSpace(name), "MEMBER_") && !known[name] && !otherVariables.MatchString(name) {
			unknown = append(unknown, name)
		}
	}
	return unknown, padded
}

// warn logs settings that are valid but probably mistaken or unsafe. It never
// logs a value, which might be a secret.
func (c *config) warn(logger *slog.Logger, environ []string) {
	unknown, padded := lint(c.flagSet, environ)
	for _, name := range unknown {
		logger.Warn("ignoring unknown environment variable; run "+c.program.Name+" -help for the list of flags", "variable", name)
	}
	for _, name := range padded {
		logger.Warn("value has leading or trailing whitespace and is used as is; remove the whitespace",
			"flag", "-"+name, "variable", variableName(name))
	}
}

const byteOrderMark = "\ufeff"

// strayText returns an error if a name contains a character that belongs to the syntax or the encoding of an environment file.
// Docker, systemd and shells differ in what they remove from its lines. The error omits the name.
func strayText(name string) error {
	for i, r := range name {
		var what string
		switch atEdge := i == 0 || i == len(name)-1; {
		case r == '#' || r == ';':
			what = "starts a comment; move that to a line of its own"
		case unicode.Is(unicode.Quotation_Mark, r) || r == '`':
			what = "is a quote; remove the quotes, which docker run --env-file keeps"
		case !unicode.IsPrint(r) || r == ' ' && atEdge:
			what = "is invisible; remove it and any comment, and save its file as UTF-8 with Unix line endings and no byte-order mark"
		default:
			continue
		}
		return fmt.Errorf("the value contains %q, which %s", r, what)
	}
	return nil
}

// checkVariables returns an error for each flag's variable that a byte-order mark hides.
func (c *config) checkVariables() error {
	var errs []error
	c.flagSet.VisitAll(func(f *flag.Flag) {
		if name := variableName(f.Name); c.program.Getenv(byteOrderMark+name) != "" {
			errs = append(errs, fmt.Errorf("member: the variable %s has a byte-order mark before its name, so it has no effect; "+
				"save its file as UTF-8 without one", name))
		}
	})
	return errors.Join(errs...)
}

// trailingComment matches the start of a comment, but not the sign in a name such as "worker #1".
var trailingComment = regexp.MustCompile(`[#;]\s`)

// checkNames returns an error for each name whose stray text would silently select another cluster, and for a comment in the
// member's own name. The store must be open, because a cluster that it already knows under such a name is accepted.
func (c *config) checkNames(ctx context.Context) error {
	var errs []error
	for _, name := range []string{"cluster", "consul-prefix", "etcd-prefix", "kubernetes-namespace"} {
		value := c.flagSet.Lookup(name).Value.String()
		if err := strayText(value); err != nil && (name != "cluster" || !c.hasStoredView(ctx)) {
			errs = append(errs, fmt.Errorf("member: -%s %q: %w", name, value, err))
		}
	}
	if comment := trailingComment.FindString(c.name); comment != "" { // a display name may have quotes
		errs = append(errs, fmt.Errorf("member: -name %q: %w", c.name, strayText(strings.TrimSpace(comment))))
	}
	return errors.Join(errs...)
}

// hasStoredView reports whether the store holds a view of the cluster.
func (c *config) hasStoredView(ctx context.Context) bool {
	store, ok := c.openedStore.(closingStore)
	if !ok {
		return false
	}
	view, _ := store.Inspect(hooks.Key{}, store).(inspect.Views).View(ctx, c.cluster) // nil after an error
	return view != nil
}

// warnExposed logs the risk of serving unlimited kinds to callers outside the cluster.
func (c *config) warnExposed(logger *slog.Logger, kinds []cluster.Kind) {
	if c.gateway.address == "" && !isPublic(c.api.address) {
		return
	}
	if slices.ContainsFunc(kinds, func(k cluster.Kind) bool { return k.Service != nil && k.MaxActive == 0 }) {
		logger.Warn("gateway callers can create activations until memory runs out; set -max-active and -idle-timeout")
	}
}

// explainLoopback wraps ready. If the view store can be shared with other machines but they cannot reach
// this node, the errors name the flags to set.
func (c *config) explainLoopback(ready func() error) func() error {
	local := c.provider.name == providerAutomanaged || c.provider.name == providerDatabase && !isPostgres(c.store)
	if local || !exposure.IsLoopback(cmp.Or(c.advertise, c.address)) {
		return ready
	}
	return func() error {
		if err := ready(); err != nil {
			return fmt.Errorf("%w; this node has a loopback address, so it cannot join members on other machines; "+
				"give every member a certificate and its machine's address, as in -address 10.0.0.7:7000, "+
				"or in a container, -address 0.0.0.0:7000 -advertise HOST:7000", err)
		}
		return nil
	}
}
