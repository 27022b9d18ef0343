package lab

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLoadNote(t *testing.T) {
	assert.Contains(t, loadNote("19.42 16.84 17.48 3/400 1234", 2), "load average 19 on 2 CPUs")
	for _, calm := range []string{"5.9 16.84 17.48 3/400 1234", "", "what?"} {
		assert.Empty(t, loadNote(calm, 2), calm)
	}
}
