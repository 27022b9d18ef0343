//go:build unix

package dockerlab_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/dockerlab"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
)

// In every row, member-2 leaves the view at 20 s.
func TestCheck_ComparesDeparturesWithFaults(t *testing.T) {
	do := func(second int, verb dockerlab.Verb, who, with string) dockerlab.Action {
		return dockerlab.Action{At: at(1000 * second), Verb: verb, Who: who, With: with}
	}
	restart := dockerlab.Action{At: at(12_000), Verb: dockerlab.Restart, Who: "member-2", Took: 9 * time.Second}
	split, kill := do(2, dockerlab.Partition, "member-1", "member-2"), do(6, dockerlab.Kill, "member-3", "")
	healed := []dockerlab.Action{split, kill, do(18, dockerlab.Heal, "member-2", "member-1")}
	for _, row := range []struct {
		name    string
		actions []dockerlab.Action
		load    string
		want    string
	}{
		{"killed", []dockerlab.Action{do(19, dockerlab.Kill, "member-2", "")}, "0", "ok"},
		{"paused before the last check", []dockerlab.Action{do(-9, dockerlab.Pause, "member-2", "")}, "0", "ok"},
		{"paused briefly", []dockerlab.Action{do(17, dockerlab.Pause, "member-2", ""), do(18, dockerlab.Resume, "member-2", "")}, "0", "ok"},
		{"restarting", []dockerlab.Action{restart}, "0", "ok"},
		{"isolated", []dockerlab.Action{split, do(19, dockerlab.Partition, "member-2", "member-3")}, "0", "ok"},
		{"no majority", []dockerlab.Action{split, kill}, "0", "ok"},
		{"without Consul", []dockerlab.Action{do(2, dockerlab.Partition, "member-2", "consul")}, "0", "ok"},
		{"healed", healed, "0", "FAIL"},
		{"healed, overloaded", healed, "9999", "warn"},
		{"one link cut", []dockerlab.Action{split}, "0", "FAIL"},
		{"another member killed", []dockerlab.Action{kill}, "0", "FAIL"},
		{"restarted long ago", []dockerlab.Action{do(2, dockerlab.Kill, "member-2", ""), do(4, dockerlab.Restart, "member-2", "")}, "0", "FAIL"},
		{"killed later", []dockerlab.Action{do(25, dockerlab.Kill, "member-2", "")}, "0", "FAIL"},
		{"no fault", nil, "0", "warn"},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := machine(t, "none) ;;")
			f.runs(1, 1)
			fixture.Write(t, f.root, "loadavg", row.load)
			r := failover()
			r.Before, r.Views = dockerlab.Members, []checker.View{{At: at(20_000), Epoch: 8, Members: r.Members}}
			f.sees(r)
			f.did(row.actions...)
			all := f.checks().Findings
			got := all[slices.IndexFunc(all, func(f dockerlab.Finding) bool { return strings.Contains(f.Text, "left the view") })]
			named := strings.Contains(got.Text, "member-2 left the view in epoch 8")
			if got.OK == (row.want == "FAIL") || got.Warn != (row.want == "warn") || named == (row.want == "ok") {
				t.Errorf("finding = %+v, want %s", got, row.want)
			}
		})
	}
}
