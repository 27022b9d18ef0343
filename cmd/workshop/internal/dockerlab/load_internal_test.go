package dockerlab

import (
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
)

func TestExcessLoad(t *testing.T) {
	assert.Contains(t, excessLoad("19.42 16.84 17.48 3/400 1234", 2), "load average 19 on 2 CPUs")
	for _, calm := range []string{"5.9 16.84 17.48 3/400 1234", "", "what?"} {
		assert.Empty(t, excessLoad(calm, 2), calm)
	}
}

func TestRelief_KeepsTheOptions(t *testing.T) {
	a := &advice{project: Project, files: store(t.TempDir()), given: Options{Code: labproc.Mine, Port: 9090}}
	assert.Equal(t, "stop other programs, or restart the lab with fewer users: go tool workshop lab up -code mine -users 200 -port 9090", a.relief(0))
	assert.NotContains(t, a.relief(fewUsers), "fewer")
}
