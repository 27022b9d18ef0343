package remote

import "github.com/protocluster/workshop/pkg/protocluster/actor"

// NewRemote is Proto.Actor's name for [New].
func NewRemote(system *actor.System, config *Config) *Remote { return New(system, config) }

// WithAdvertisedHost is Proto.Actor's name for [WithAdvertised]. Despite the name, address
// must include the port.
func WithAdvertisedHost(address string) Option { return WithAdvertised(address) }
