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

// ReadCard decodes and validates another node's meta.
func ReadCard(id string, meta []byte) (address string, kinds []string, err error) {
	c, err := readCard(id, meta)
	return c.Address, c.Kinds, err
}

// NewCard returns the encoded meta of a member.
func NewCard(m cluster.Member) ([]byte, error) {
	_, meta, err := newCard(m, false, 1)
	return meta, err
}
