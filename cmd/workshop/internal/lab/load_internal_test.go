package lab

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestExcessLoad(t *testing.T) {
	assert.Contains(t, excessLoad("19.42 16.84 17.48 3/400 1234", 2), "load average 19 on 2 CPUs")
	for _, calm := range []string{"5.9 16.84 17.48 3/400 1234", "", "what?"} {
		assert.Empty(t, excessLoad(calm, 2), calm)
	}
}

func TestRelief_KeepsTheOptions(t *testing.T) {
	assert.Contains(t, Options{Code: Mine, Port: 9090}.relief(), "go tool workshop lab up -users 200 -code mine -port 9090")
	assert.NotContains(t, Options{Users: fewUsers}.relief(), "fewer")
}
