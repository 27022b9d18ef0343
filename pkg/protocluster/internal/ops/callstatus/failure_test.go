package callstatus_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
)

func TestFailure(t *testing.T) {
	const stored = "down [failing since 2026-01-02T15:04:05.5Z until 2026-01-03T15:04:05.5Z]"
	since := time.Date(2026, 1, 2, 15, 4, 5, 5e8, time.UTC)
	for text, want := range map[string]callstatus.Failure{
		stored: {Cause: "down", Since: since, Until: since.Add(24 * time.Hour)},
		"down [failing since 2026-01-02T15:04:05.5Z]": {Cause: "down", Since: since},
		"down": {Cause: "down"},
	} {
		assert.Equal(t, want, callstatus.ParseFailure(text))
		assert.Equal(t, text, want.String())
	}
	assert.Zero(t, callstatus.ParseFailure("down [failing since Monday]").Since)
	assert.Zero(t, callstatus.ParseFailure(callstatus.Failure{Cause: stored}.String()).Since, "a cause cannot set the times")
}
