package dockerlab_test

import (
	"os"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v3"

	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
)

func TestComposeFile(t *testing.T) {
	text, err := os.ReadFile("../../../../docker-compose.yml")
	require.NoError(t, err)
	var file struct {
		Services map[string]struct {
			Build       *struct{ Dockerfile string }
			Environment map[string]string
			Healthcheck struct {
				StartPeriod time.Duration `yaml:"start_period"`
			}
		}
	}
	require.NoError(t, yaml.Unmarshal(text, &file))
	var builders []string
	for name, service := range file.Services {
		if service.Build != nil {
			builders = append(builders, name)
		}
	}
	assert.Len(t, builders, 1, "Compose's parallel builder rejects several builds of one tag")
	assert.Equal(t, "10s", file.Services["client"].Environment["MEMBER_IDLE_TIMEOUT"], "the client needs the members' idle timeout")
	for _, name := range dockerlab.Members {
		assert.Greater(t, file.Services[name].Healthcheck.StartPeriod, 90*time.Second, "%s's health check must outlast an override", name)
		assert.Equal(t, "10s", file.Services[name].Environment["MEMBER_IDLE_TIMEOUT"], "%s must evict while the learner watches", name)
	}
}
