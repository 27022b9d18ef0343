// Package servers locates the servers that the demo and the tests run, and builds their
// command lines. It depends only on the standard library, because the workshop command
// imports it.
package servers

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Find returns the path of a server such as "etcd". It tries an environment variable such
// as $ETCD_BIN, then PATH, and then .bin in the module's root directory, where
// "make etcd" installs the server.
func Find(name string) (string, error) {
	variable := strings.ToUpper(strings.ReplaceAll(name, "-", "_")) + "_BIN"
	if path := os.Getenv(variable); path != "" {
		return path, nil
	}
	if path, err := exec.LookPath(name); err == nil {
		return path, nil
	}
	if path := filepath.Join(moduleRoot(), ".bin", name); exists(path) {
		return path, nil
	}
	return "", fmt.Errorf("%s not found; run \"make %s\" or set %s", name, name, variable)
}

// moduleRoot returns the closest directory with a go.mod file, starting at the working
// directory. Outside a module, it returns the working directory.
func moduleRoot() string {
	start, _ := os.Getwd() // on failure, paths stay relative
	for dir := start; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if exists(filepath.Join(dir, "go.mod")) {
			return dir
		}
	}
	return start
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}
