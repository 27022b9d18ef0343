package automanaged

import (
	"context"
	"errors"
	"fmt"

	"github.com/protocluster/workshop/pkg/protocluster/internal/base/exposure"
	"github.com/protocluster/workshop/pkg/protocluster/internal/hooks"
)

var errExposed = errors.New("is not a loopback address, and anyone who can reach it could announce members, because TLS doesn't " +
	"cover gossip; use another provider, such as the database, or set SecretKey in automanaged.Config, " + exposure.OptOut)

// listen opens the node's endpoint at address. It returns errExposed if that would let other machines gossip without a key.
func (s *session) listen(ctx context.Context, address string) (*transport, error) {
	exposed := fmt.Errorf("automanaged: the gossip address %s %w", address, errExposed)
	if isTCP(s.node.Network()) && !s.mayExpose() && !exposure.IsLoopback(address) {
		return nil, exposed
	}

	t, err := listen(ctx, s.node.Network(), address, s.node.ClusterName(), len(s.config.SecretKey) > 0)
	if err == nil && !s.mayExpose() && exposure.IsExposed(t.listener) { // only its listener shows whether another network is simulated
		_ = t.Shutdown() // never fails
		return nil, exposed
	}
	return t, err
}

// mayExpose reports whether the node may gossip where other machines can reach it.
func (s *session) mayExpose() bool {
	node, ok := s.node.(interface{ Insecure(key hooks.Key) bool })
	return len(s.config.SecretKey) > 0 || ok && node.Insecure(hooks.Key{})
}

// bindError explains why the node cannot listen on address.
func bindError(address string, err error) error {
	if errors.Is(err, errExposed) {
		return err
	}
	return &BindError{address, err}
}
