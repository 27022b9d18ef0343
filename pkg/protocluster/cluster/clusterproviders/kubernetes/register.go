package kubernetes

import "github.com/protocluster/workshop/pkg/protocluster/internal/providers"

//nolint:gochecknoinits // importing the package enables -provider kubernetes in a service
func init() {
	providers.Register("kubernetes", func(f providers.Flags) providers.Provider {
		return New(WithConfig(Config{Server: f.Kubernetes.Server, TokenFile: f.Kubernetes.TokenFile, Namespace: f.Kubernetes.Namespace}))
	})
}
