package report

import (
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/terminal"
)

// PrintStory prints the name of a scenario, and what happens in it.
func PrintStory(term *terminal.Terminal, name, story string) {
	name += ":"
	term.Println(strings.Replace(term.Wrap(name+" "+story, ""), name, term.Paint(terminal.Bold, name), 1))
}

// PrintConsul says which Consul a lab runs on. The learner has asked for the given source, which may be "".
func PrintConsul(term *terminal.Terminal, server labproc.Server, asked labproc.Source, images []string) {
	switch {
	case server.Source == labproc.Installed:
		term.PrintField("consul", "the real one, from "+server.Name)
	case server.Source == labproc.Docker:
		term.PrintField("consul", "the real one, from the Docker image "+server.Name)
	case asked == labproc.Fake:
		term.PrintField("consul", "a fake")
	default:
		term.PrintField("consul", "a fake; for the real one, install it, or run \"make consul\" or \"docker pull "+images[0]+"\"")
	}
}
