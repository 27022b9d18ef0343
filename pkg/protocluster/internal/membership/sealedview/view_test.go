package sealedview

import (
	"slices"
	"testing"
)

func TestView_Voters(t *testing.T) {
	for _, row := range []struct {
		name    string
		members []string
		want    []string
	}{
		{"nobody", nil, nil},
		{"one", []string{"a"}, []string{"a"}},
		{"two and the store", []string{"a", "b"}, []string{"a", "b", StoreVoter}},
		{"three", []string{"a", "b", "c"}, []string{"a", "b", "c"}},
		{"four members", []string{"a", "b", "c", "d"}, []string{"a", "b", "c"}},
		{"six members", []string{"a", "b", "c", "d", "e", "f"}, []string{"a", "b", "c", "d", "e"}},
	} {
		t.Run(row.name, func(t *testing.T) {
			v := viewFor(1, Stamp{}, row.members...)
			if got := v.Voters(); !slices.Equal(got, row.want) {
				t.Errorf("Voters = %v, want %v", got, row.want)
			}
		})
	}
}

func TestView_Follows(t *testing.T) {
	one := viewFor(1, Stamp{}, "a")
	two := viewFor(2, one.Stamp, "a")
	fork := viewFor(3, one.Stamp, "a")
	fourth := viewFor(4, fork.Stamp, "a")
	forced := viewFor(5, one.Stamp, "a")
	forced.Forced = true
	for _, row := range []struct {
		name string
		v, u *View
		want bool
	}{
		{"successor", two, one, true},
		{"itself", two, two, false},
		{"predecessor", one, two, false},
		{"fork", fork, two, false},
		{"later descendant", fourth, one, true},
		{"descendant of a fork", fourth, two, true},
		{"override", forced, fourth, true},
	} {
		if got := row.v.follows(row.u); got != row.want {
			t.Errorf("%s: follows = %t, want %t", row.name, got, row.want)
		}
	}
}

func TestView_Next(t *testing.T) {
	v := viewFor(7, Stamp{6, "s6"}, "a", "b", "c")
	v.Excluded, v.Override = []string{"c"}, "x"
	w := v.next(v.without("c"), "b-9", 5)
	if w.Stamp != (Stamp{8, "b-9"}) || w.Nonce != "b-9" || w.Before != v.Stamp || w.Revision != v.Revision+1 ||
		!slices.Equal(w.Previous, v.Voters()) || w.Excluded != nil || w.Override != "" || len(w.Members) != 2 {
		t.Errorf("next = %+v from %+v", w, v)
	}
	if later := v.next(v.Members, "b-9", 1000); later.Epoch != 1000 {
		t.Errorf("with a later clock, epoch = %d, want 1000", later.Epoch)
	}
	x := v.amended("c-1", func(v *View) { v.Override = "" })
	if x.Stamp != v.Stamp || x.Nonce != "c-1" || x.Revision != v.Revision+1 || x.Override != "" || v.Override != "x" {
		t.Errorf("amended = %+v from %+v", x, v)
	}
	if !x.succeeds(v) || v.succeeds(x) || !w.succeeds(x) || x.succeeds(w) {
		t.Errorf("succeeds does not match the order of the writes")
	}
}
