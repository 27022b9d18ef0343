package consul

import "github.com/protocluster/workshop/pkg/protocluster/internal/providers"

//nolint:gochecknoinits // importing the package enables -provider consul in a service
func init() {
	providers.Register("consul", func(f providers.Flags) providers.Provider {
		return New(WithConfig(Config{Address: f.Consul.Address, TokenFile: f.Consul.TokenFile, Prefix: f.Consul.Prefix}))
	})
}
