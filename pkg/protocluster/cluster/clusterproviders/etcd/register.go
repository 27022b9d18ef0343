package etcd

import (
	"strings"

	"github.com/protocluster/workshop/pkg/protocluster/internal/providers"
)

//nolint:gochecknoinits // importing the package enables -provider etcd in a service
func init() {
	providers.Register("etcd", func(f providers.Flags) providers.Provider {
		return New(WithConfig(Config{
			Endpoints: strings.Fields(strings.ReplaceAll(f.Etcd.Endpoints, ",", " ")),
			Username:  f.Etcd.Username, PasswordFile: f.Etcd.PasswordFile, Prefix: f.Etcd.Prefix,
		}))
	})
}
