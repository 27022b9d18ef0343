package cluster

import "github.com/protocluster/workshop/pkg/protocluster/internal/base/bridge"

// Internal gives the other packages of this library access to settings that programs do
// not need to read. Its argument can be named only inside the library.
func (k Kind) Internal(bridge.Key) kindInternals { return kindInternals{k} } //nolint:revive // unexported, to stay out of the docs

// kindInternals exports settings of a Kind to the library.
type kindInternals struct{ k Kind }

// IsEventual reports whether the kind has the option [Eventual].
func (i kindInternals) IsEventual() bool { return i.k.consistency == declaredEventual }
