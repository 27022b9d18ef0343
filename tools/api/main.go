// Command api compares the exported API of two checkouts of a module. It fails if a
// program written for OLD might not compile with NEW:
//
//	api OLD NEW ./pkg/...
//
// Internal packages are ignored, because other modules cannot import them. The command also
// fails if NEW requires a version of a module that requirements.txt doesn't allow.
package main

import (
	"errors"
	"fmt"
	"go/types"
	"os"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/packages"
)

func main() {
	if len(os.Args) < 4 {
		fmt.Fprintln(os.Stderr, "usage: api OLD NEW PATTERN...; OLD and NEW are checkouts of one module, and PATTERN "+
			"is a package pattern for go list")
		os.Exit(2)
	}
	unchecked, err := uncheckedRequirements(os.Args[2], checkedRequirements)
	if err != nil {
		fmt.Fprintln(os.Stderr, "api:", err)
		os.Exit(2)
	}
	if len(unchecked) > 0 {
		fmt.Println(strings.Join(unchecked, "\n"))
		fmt.Println("these requirements can break programs that use earlier versions; check them as tools/api/requirements.txt describes")
		os.Exit(1)
	}
	breaks, compared, err := compare(os.Args[1], os.Args[2], os.Args[3:]...)
	if err != nil {
		fmt.Fprintln(os.Stderr, "api:", err)
		os.Exit(2)
	}
	for _, b := range breaks {
		fmt.Println(b)
	}
	if len(breaks) > 0 {
		fmt.Printf("%d changes break programs written for the old version; restore the old API, using an alias if a "+
			"name changed\n", len(breaks))
		os.Exit(1)
	}
	fmt.Printf("%d packages are backward compatible\n", compared)
}

// compare returns one line for each incompatible change, and the number of packages it
// compared.
func compare(before, after string, patterns ...string) (breaks []string, compared int, err error) {
	was, err := load(before, patterns)
	if err != nil {
		return nil, 0, err
	}
	is, err := load(after, patterns)
	if err != nil {
		return nil, 0, err
	}
	if len(was) == 0 {
		return nil, 0, fmt.Errorf("%s has no packages that match %q", before, patterns)
	}
	aliased := findMoves(was, is)
	for path, old := range was {
		now, ok := is[path]
		if !ok {
			breaks = append(breaks, path+": package removed")
			continue
		}
		for _, change := range apidiff.Changes(old, now).Changes {
			if !change.Compatible && !moved(change.Message) && !aliased.explain(change.Message, path) {
				breaks = append(breaks, path+": "+change.Message)
			}
		}
		for _, change := range append(lost(old, now), aliased.lost(old, now)...) {
			breaks = append(breaks, path+": "+change)
		}
	}
	slices.Sort(breaks)
	return breaks, len(was), nil
}

// load returns the public packages of the module in dir, by import path.
func load(dir string, patterns []string) (map[string]*types.Package, error) {
	mode := packages.NeedName | packages.NeedTypes | packages.NeedImports | packages.NeedDeps | packages.NeedExportFile
	all, err := packages.Load(&packages.Config{Mode: mode, Dir: dir}, patterns...)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", dir, err)
	}
	public := make(map[string]*types.Package, len(all))
	var faults []error
	for _, p := range all {
		for _, e := range p.Errors {
			faults = append(faults, fmt.Errorf("%s: %w", dir, e))
		}
		if p.Name != "main" && !slices.Contains(strings.Split(p.PkgPath, "/"), "internal") {
			public[p.PkgPath] = p.Types
		}
	}
	return public, errors.Join(faults...)
}
