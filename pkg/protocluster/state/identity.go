package state

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// maxNameBytes limits identities and reminder names so that they fit in a PostgreSQL index.
const maxNameBytes = 1000

// checkIdentity returns an error if id cannot be stored.
func checkIdentity(id cluster.Identity) error {
	switch s := id.String(); {
	case len(s) > maxNameBytes:
		return fmt.Errorf("state: %w: %.50s… has %d bytes; with persistent state, the limit is %d including the kind",
			cluster.ErrInvalidIdentity, s, len(s), maxNameBytes)
	case !utf8.ValidString(s) || strings.ContainsRune(s, 0):
		return fmt.Errorf("state: %w: %q must be valid UTF-8 without NUL bytes to have persistent state", cluster.ErrInvalidIdentity, s)
	}
	return nil
}
