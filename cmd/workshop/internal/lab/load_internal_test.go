package lab

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestCrowded(t *testing.T) {
	assert.Contains(t, crowded("19.42 16.84 17.48 3/400 1234", 2), "load average 19 on 2 CPUs")
	for _, calm := range []string{"5.9 16.84 17.48 3/400 1234", "", "what?"} {
		assert.Empty(t, crowded(calm, 2), calm)
	}
}
