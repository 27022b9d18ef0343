package labs

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/scratch"
)

func TestScratchOptions_NameTheFix(t *testing.T) {
	text := filepath.Join(t.TempDir(), "member.txt")
	require.NoError(t, os.WriteFile(text, nil, 0o600))
	for want, args := range map[string][]string{
		"late-load": {"fense"}, "name a compiled program": {"-program", text}, "installed, docker or fake": {"-consul", "real"},
	} {
		_, err := parseScratchOptions(new(scratch.Options), args)
		assert.ErrorContains(t, err, want)
	}
}
