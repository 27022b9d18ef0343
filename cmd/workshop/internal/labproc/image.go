package labproc

import "os"

// The names of Consul's Docker image.
const (
	ConsulImageVariable = "CONSUL_IMAGE"                   // the environment variable that overrides the others
	PinnedConsulImage   = "hashicorp/consul:1.19.2"        // the default, as in docker-compose.yml
	LocalConsulImage    = "protocluster-lab/consul:1.19.2" // the substitute that the Docker lab can build
)

// ConsulImages returns the names that a lab's Consul image may have, in order of preference.
func ConsulImages() []string {
	if asked := os.Getenv(ConsulImageVariable); asked != "" {
		return []string{asked}
	}
	return []string{PinnedConsulImage, LocalConsulImage}
}
