package service

import (
	"errors"
	"flag"
	"fmt"
	"slices"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/cluster/gateway"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

// defineInsecure defines -insecure, unless the program has its own flag of that name.
func (c *config) defineInsecure(flags *flag.FlagSet) {
	const name = "insecure"
	if flags.Lookup(name) == nil {
		flags.BoolVar(&c.insecure, name, false, "allow the member port, gossip, -api and -gateway to be unprotected on addresses "+
			"other than loopback; anyone who can reach them can then call every actor")
	}
}

// checkExposure returns an error for each setting that leaves -api or -gateway open to unauthorized callers. The node checks its
// own ports when it joins.
func (c *config) checkExposure(config *cluster.Config) error {
	if config.Remote.Insecure {
		return nil
	}

	hasGrains := slices.ContainsFunc(config.Kinds, func(k cluster.Kind) bool { return k.Service != nil })
	checksCallers := slices.ContainsFunc(c.gateway.options, func(o gateway.Option) bool { return o.ChecksCallers(hooks.Key{}) })
	isOpen := hasGrains && !checksCallers // unless the port requires client certificates
	gatewayTLS := config.Remote.TLS != nil && c.gateway.address != ""
	apiTLS := config.Remote.TLS != nil && !c.api.plaintext

	var errs []error
	if isOpen && isPublic(c.api.address) && !apiTLS {
		errs = append(errs, openPortError("-api", c.api.address, "-tls-cert and -gateway-ca but not -api-plaintext"))
	}
	if isOpen && isPublic(c.gateway.address) && !gatewayTLS {
		errs = append(errs, openPortError("-gateway", c.gateway.address, "-tls-cert and -gateway-ca"))
	}

	// A service has a loopback -api even if it has no callers, so that needs no CA.
	if c.gateway.authorities == "" && (gatewayTLS || apiTLS && isPublic(c.api.address)) {
		errs = append(errs, errors.New("member: callers of -gateway and -api would need a certificate from the cluster's CA, "+
			"which also lets them call internal methods on the member port; set -gateway-ca to a separate CA, "+exposure.OptOut))
	}
	return errors.Join(errs...)
}

// isPublic reports whether other machines can reach a port. Its address is empty if it is disabled.
func isPublic(address string) bool { return address != "" && !exposure.IsLoopback(address) }

func openPortError(portFlag, address, tlsFlags string) error {
	return fmt.Errorf("member: %s %s is not a loopback address, and anyone who can reach it could call every grain; add "+
		"gateway.WithAuthenticator or gateway.WithAuthorizer, require TLS client certificates with %s, %s",
		portFlag, address, tlsFlags, exposure.OptOut)
}
