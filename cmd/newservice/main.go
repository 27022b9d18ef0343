// Newservice creates a service that is ready to run: a typed grain with persistent state, a
// test, a main function and a Compose file. Run it in an empty directory:
//
//	go run github.com/protocluster/workshop/cmd/newservice@latest example.com/shop
package main

import (
	"context"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
)

const usage = `Usage: newservice MODULE [DIRECTORY]

Newservice creates a service in a new Go module. MODULE is the module's path, such as
example.com/shop or just shop. Its last element names the service.

Without DIRECTORY, newservice uses the current directory, which must be empty. It never
overwrites a file.
`

func main() {
	flag.Usage = func() { fmt.Fprint(os.Stderr, usage) }
	flag.Parse()
	if flag.NArg() < 1 || flag.NArg() > 2 {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, flag.Arg(0), flag.Arg(1), os.Stdout)
	stop()
	if err != nil {
		fmt.Fprintln(os.Stderr, "newservice:", err)
		os.Exit(1)
	}
}

// run creates the module in dir, or in the current directory if dir is empty.
func run(ctx context.Context, module, dir string, out io.Writer) error {
	p, err := newProject(ctx, module)
	if err != nil {
		return err
	}
	if strings.HasPrefix(dir, "-") {
		return fmt.Errorf("unexpected flag %q; the second argument is a directory", dir)
	}
	if p.dir = dir; dir == "" {
		if p.dir = "."; !isEmpty(".") {
			return fmt.Errorf("the current directory is not empty; name a directory after the module, as in: %s %s", module, p.Name)
		}
	}
	files, err := p.render()
	if err != nil {
		return err
	}
	if err := p.write(ctx, files); err != nil {
		return err
	}
	fmt.Fprintln(out, "Downloading modules and generating code. The first time, this takes a minute.")
	if err := p.require(ctx, out); err != nil {
		return err
	}
	if err := p.generate(ctx); err != nil {
		return fmt.Errorf("%w\nThe files are in place. Fix the cause, then run \"go mod tidy\" and \"go generate\" in their directory", err)
	}
	fmt.Fprintf(out, "Created %s. Start it with:\n\n", p.Name)
	if p.dir != "." {
		fmt.Fprintf(out, "  cd \"%s\"\n", p.dir)
	}
	const call = `curl localhost:8080/%s.Cart/Add -H "Grain-Identity: ada" -H "Content-Type: application/json" ` +
		`-d "{\"item\":\"tea\",\"count\":2}"`
	fmt.Fprintf(out, "  go run .\n\nThen, in another terminal (in PowerShell, type curl.exe --%% instead of curl):\n\n  "+
		call+"\n\nREADME.md has the next steps.\n", p.Package)
	return nil
}

// isEmpty reports whether dir contains nothing but hidden files, such as .git.
func isEmpty(dir string) bool {
	entries, _ := os.ReadDir(dir) // writing to dir reports the error
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), ".") {
			return false
		}
	}
	return true
}
