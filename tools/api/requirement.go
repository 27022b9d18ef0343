package main

import (
	_ "embed"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/semver"
)

//go:embed requirements.txt
var checkedRequirements string

// uncheckedRequirements returns the requirements of the module in dir that checked doesn't list, as lines for that list.
func uncheckedRequirements(dir, checked string) (missing []string, err error) {
	name := filepath.Join(dir, "go.mod")
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	file, err := modfile.ParseLax(name, text, nil)
	if err != nil {
		return nil, err
	}
	listed := map[string]bool{}
	for line := range strings.Lines(checked) {
		line, _, _ = strings.Cut(line, "#")
		listed[strings.TrimSpace(line)] = true
	}
	for _, r := range file.Require {
		major, minor := r.Mod.Path+" "+semver.Major(r.Mod.Version), r.Mod.Path+" "+semver.MajorMinor(r.Mod.Version)
		switch {
		case listed[major], listed[minor]:
		case semver.Major(r.Mod.Version) == "v0": // each minor version may change the API
			missing = append(missing, minor)
		default:
			missing = append(missing, major)
		}
	}
	return missing, nil
}
