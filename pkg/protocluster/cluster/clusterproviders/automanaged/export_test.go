package automanaged

import (
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Ahead sets the clock of p's nodes ahead by the given amount.
func Ahead(p *Provider, by time.Duration) *Provider {
	p.clock = func() time.Time { return time.Now().Add(by) }
	return p
}

// ReadMetadata decodes and validates another node's meta.
func ReadMetadata(id string, meta []byte) (address string, kinds []string, err error) {
	c, err := readMetadata(id, meta)
	return c.Address, c.Kinds, err
}

// NewMetadata returns the encoded meta of a member.
func NewMetadata(m cluster.Member) ([]byte, error) {
	_, meta, err := newMetadata(m, false, 1)
	return meta, err
}
