package service

import (
	"cmp"
	"flag"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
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
