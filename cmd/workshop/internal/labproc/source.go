package labproc

// A Source is a way to get a Consul server.
type Source string

// The sources.
const (
	Installed Source = "installed"
	Docker    Source = "docker"
	Fake      Source = "fake"
)

// Sources lists the sources in order of preference.
var Sources = []Source{Installed, Docker, Fake}

// InstallPage explains how to install Consul.
const InstallPage = "https://developer.hashicorp.com/consul/install"

// A Server is the Consul that a judge has started.
type Server struct {
	Source  Source
	Name    string // the program's path or the image's name
	Address string // of the HTTP API
}
