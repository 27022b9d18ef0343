//go:build unix

package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

func TestLab_SaysThatContainersRunOlderCode(t *testing.T) {
	l := workshop(t)
	bin := t.TempDir()
	const docker = "#!/bin/sh\n[ \"$1\" != ps ] || for n in 1 2 3; do echo \"c$n|member-$n|running|Up (healthy)\"; done\n"
	require.NoError(t, os.WriteFile(filepath.Join(bin, "docker"), []byte(docker), 0o755))
	t.Setenv("PATH", bin)
	fixture.Write(t, l.root, dockerlab.Dir+"/other/state.json", `{"code": "mine", "port": 8090, "sources": {"9.1": "before the edit"}}`)

	for _, args := range [][]string{{"status"}, {"restart"}, {"restart", "member-2"}} {
		l.run(0, "", append([]string{"lab", "-project", "other"}, args...)...).
			Has("run older code", "go tool workshop lab up -code mine -port 8090 -project other\n")
	}
	l.run(0, "", "lab", "-project", "other", "kill", "member-2").Excludes("older code")
}
