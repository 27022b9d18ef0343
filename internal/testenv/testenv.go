// Package testenv keeps the user's own settings out of tests. Its functions change the environment of the
// whole process, so call them from TestMain or from a test that is not parallel.
package testenv

import (
	"os"
	"slices"
	"strings"
)

// ForgetServers unsets the variables that configure the user's own members, servers and tracing.
func ForgetServers() {
	for _, prefix := range []string{"CONSUL_", "ETCDCTL_", "KUBERNETES_", "MEMBER_", "OTEL_", "PG"} {
		forget(prefix, "CONSUL_BIN")
	}
}

// IsolateGit hides the user's settings and hooks from Git. It also hides the user's repository, which variables such as
// GIT_DIR name if the tests are started by a hook or by "git rebase --exec". The result undoes that.
func IsolateGit() (restore func()) {
	original := withPrefix("GIT_")
	forget("GIT_", "GIT_EXEC_PATH") // a relocated Git needs that to find its commands
	set(map[string]string{
		"GIT_CONFIG_GLOBAL": "/dev/null", "GIT_CONFIG_NOSYSTEM": "1", "GIT_ATTR_NOSYSTEM": "1",
		// Git reads these two files from the home directory even if no setting names them.
		"GIT_CONFIG_COUNT": "2",
		"GIT_CONFIG_KEY_0": "core.excludesFile", "GIT_CONFIG_VALUE_0": "/dev/null",
		"GIT_CONFIG_KEY_1": "core.attributesFile", "GIT_CONFIG_VALUE_1": "/dev/null",
	})
	return func() {
		forget("GIT_")
		set(original)
	}
}

// withPrefix returns the variables whose names start with prefix.
func withPrefix(prefix string) map[string]string {
	variables := map[string]string{}
	for _, entry := range os.Environ() {
		if name, value, _ := strings.Cut(entry, "="); strings.HasPrefix(name, prefix) {
			variables[name] = value
		}
	}
	return variables
}

// forget unsets the variables whose names start with prefix, except those in keep.
func forget(prefix string, keep ...string) {
	for name := range withPrefix(prefix) {
		if !slices.Contains(keep, name) {
			_ = os.Unsetenv(name) // the name is valid
		}
	}
}

func set(variables map[string]string) {
	for name, value := range variables {
		_ = os.Setenv(name, value) // the name is valid
	}
}
