package gateway

import "github.com/protocluster/workshop/pkg/protocluster/internal/hooks"

// ChecksCallers reports whether the option adds an authenticator or an authorizer. It is for package service, and its argument can be
// named only inside the library.
func (o Option) ChecksCallers(hooks.Key) bool {
	var g gateway
	if o != nil {
		o(&g)
	}
	return len(g.authenticators) > 0 || len(g.authorizers) > 0
}
