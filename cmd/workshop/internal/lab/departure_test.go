//go:build unix

package lab_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/cmd/internal/checker"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/lab"
)

// In every row, member-2 leaves the view at 20 s.
func TestCheck_ComparesDeparturesWithFaults(t *testing.T) {
	do := func(second int, verb lab.Verb, who, with string) lab.Action {
		return lab.Action{At: at(1000 * second), Verb: verb, Who: who, With: with}
	}
	restart := lab.Action{At: at(12_000), Verb: lab.Restart, Who: "member-2", Took: 9 * time.Second}
	split, kill := do(2, lab.Partition, "member-1", "member-2"), do(6, lab.Kill, "member-3", "")
	healed := []lab.Action{split, kill, do(18, lab.Heal, "member-2", "member-1")}
	for _, row := range []struct {
		name    string
		actions []lab.Action
		load    string
		want    string
	}{
		{"killed", []lab.Action{do(19, lab.Kill, "member-2", "")}, "0", "ok"},
		{"paused before the last check", []lab.Action{do(-9, lab.Pause, "member-2", "")}, "0", "ok"},
		{"paused briefly", []lab.Action{do(17, lab.Pause, "member-2", ""), do(18, lab.Resume, "member-2", "")}, "0", "ok"},
		{"restarting", []lab.Action{restart}, "0", "ok"},
		{"isolated", []lab.Action{split, do(19, lab.Partition, "member-2", "member-3")}, "0", "ok"},
		{"no majority", []lab.Action{split, kill}, "0", "ok"},
		{"without Consul", []lab.Action{do(2, lab.Partition, "member-2", "consul")}, "0", "ok"},
		{"healed", healed, "0", "FAIL"},
		{"healed, overloaded", healed, "9999", "warn"},
		{"one link cut", []lab.Action{split}, "0", "FAIL"},
		{"another member killed", []lab.Action{kill}, "0", "FAIL"},
		{"restarted long ago", []lab.Action{do(2, lab.Kill, "member-2", ""), do(4, lab.Restart, "member-2", "")}, "0", "FAIL"},
		{"killed later", []lab.Action{do(25, lab.Kill, "member-2", "")}, "0", "FAIL"},
		{"no fault", nil, "0", "warn"},
	} {
		t.Run(row.name, func(t *testing.T) {
			f := machine(t, "none) ;;")
			f.runs(1, 1)
			fixture.Write(t, f.root, "loadavg", row.load)
			r := failover()
			r.Before, r.Views = lab.Members, []checker.View{{At: at(20_000), Epoch: 8, Members: r.Members}}
			f.sees(r)
			f.did(row.actions...)
			all := f.checks().Findings
			got := all[slices.IndexFunc(all, func(f lab.Finding) bool { return strings.Contains(f.Text, "left the view") })]
			named := strings.Contains(got.Text, "member-2 left the view in epoch 8")
			if got.OK == (row.want == "FAIL") || got.Warn != (row.want == "warn") || named == (row.want == "ok") {
				t.Errorf("finding = %+v, want %s", got, row.want)
			}
		})
	}
}
