// Package viewstore holds the code that the Consul, etcd and Kubernetes providers share.
// It starts no goroutines.
package viewstore

import (
	"context"
	"errors"
	"net"
	"net/url"
	"strings"
	"syscall"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// ErrTooLarge must be wrapped by the error for a request that exceeds a size limit. The members
// then remove other members without admitting the waiting nodes in the same write.
var ErrTooLarge = sealedview.ErrTooLarge

// Run implements the Run method of p.
func Run(ctx context.Context, p cluster.ViewStore, node cluster.Node) error {
	store, err := p.OpenStore(node)
	if err != nil {
		return err
	}
	return cluster.Keep(ctx, node, store)
}

// Segment escapes name for use as one path segment of a key. The result is part of the
// stored format.
func Segment(name string) string {
	if name == "." || name == ".." { // Consul would treat these as relative paths
		return strings.ReplaceAll(name, ".", "%2E")
	}
	return url.PathEscape(name)
}

const refusedOnWindows = syscall.Errno(10061) // WSAECONNREFUSED

// Hint returns advice in parentheses if err suggests that the store's address is wrong,
// and otherwise the empty string.
func Hint(err error, advice string) string {
	_, unknown := errors.AsType[*net.DNSError](err)
	if unknown || errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, refusedOnWindows) {
		return " (" + advice + ")"
	}
	return ""
}
