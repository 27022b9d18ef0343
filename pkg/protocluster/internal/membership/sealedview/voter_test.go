package sealedview

import "testing"

func TestVoter_GrantsOnlyInInstalledView(t *testing.T) {
	p := Defaults()
	var g Voter
	one, two := Stamp{1, "a"}, Stamp{2, "b"}
	if g.Grant(&p, 0, one, "m") {
		t.Errorf("Grant succeeded with no view installed")
	}
	g.Install(&p, two)
	g.Install(&p, one) // stale
	for _, row := range []struct {
		view Stamp
		want bool
	}{{two, true}, {one, false}, {Stamp{3, "c"}, false}, {Stamp{2, "x"}, false}} {
		if got := g.Grant(&p, 0, row.view, "m"); got != row.want {
			t.Errorf("Grant in %v = %t, want %t", row.view, got, row.want)
		}
	}
}

func TestVoter_HonorsGrantsAcrossViews(t *testing.T) {
	p := Defaults()
	var g Voter
	g.Install(&p, Stamp{1, "a"})
	g.Grant(&p, 0, Stamp{1, "a"}, "m")
	g.Grant(&p, second/2, Stamp{1, "a"}, "m")
	g.Install(&p, Stamp{2, "b"})
	if got := g.Remaining(second, "m"); got != second/2 {
		t.Errorf("Remaining = %v, want 500ms", got)
	}
	if g.Grant(&p, second/4, Stamp{2, "b"}, "m"); g.Remaining(second, "m") != second/2 {
		t.Errorf("Remaining decreased to %v", g.Remaining(second, "m"))
	}
	g.Forget(2 * second)
	if len(g.grantExpiry) != 0 || g.Remaining(second, "m") != 0 {
		t.Errorf("expired grants were kept: %v", g.grantExpiry)
	}
}

func TestVoter_ExcludesUntilNextView(t *testing.T) {
	p := Defaults()
	var g Voter
	g.Install(&p, Stamp{1, "a"})
	g.Exclude(Stamp{2, "b"}, "m")
	if g.Excludes("m") || !g.Grant(&p, 0, Stamp{1, "a"}, "m") {
		t.Errorf("an exclusion for another view took effect")
	}
	g.Exclude(Stamp{1, "a"}, "m")
	if !g.Excludes("m") || g.Grant(&p, second, Stamp{1, "a"}, "m") || g.Remaining(0, "m") != second {
		t.Errorf("Excludes = %t, Remaining = %v, want true, 1s and no new grant", g.Excludes("m"), g.Remaining(0, "m"))
	}
	g.Install(&p, Stamp{2, "b"})
	if g.Excludes("m") || !g.Grant(&p, second, Stamp{2, "b"}, "m") {
		t.Errorf("exclusion survived a view change")
	}
}
