// Package browse opens a page in the user's web browser.
package browse

import (
	"context"
	"os"
	"os/exec"
	"runtime"
)

// Open opens a file or a URL in $BROWSER, or else in the default browser. It does not wait for the browser.
func Open(ctx context.Context, page string) error {
	command := []string{"xdg-open", page}
	switch {
	case os.Getenv("BROWSER") != "":
		command[0] = os.Getenv("BROWSER")
	case runtime.GOOS == "darwin":
		command[0] = "open"
	case runtime.GOOS == "windows":
		command = []string{"rundll32", "url.dll,FileProtocolHandler", page}
	}
	return exec.CommandContext(context.WithoutCancel(ctx), command[0], command[1:]...).Start()
}
