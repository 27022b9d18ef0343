package codec

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestIsSyncPackage(t *testing.T) {
	for path, want := range map[string]bool{"sync": true, "sync/atomic": true, "syncapp": false, "sync.example/devices": false} {
		assert.Equal(t, want, isSyncPackage(path), path)
	}
}
