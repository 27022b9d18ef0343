package ownership

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestPreviousOwners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var f previousOwners
		want := func(ids ...string) {
			t.Helper()
			if got := f.left(); !slices.Equal(got, ids) {
				t.Errorf("left = %v, want %v", got, ids)
			}
		}
		want()
		if !f.add([]string{"b", "a"}) {
			t.Error("add on an empty set = false, want true")
		}
		<-time.After(endTimeout / 2)
		if f.add([]string{"c"}) { // otherwise every view change would start another polling task
			t.Error("add on a non-empty set = true, want false")
		}
		want("a", "b", "c")
		f.drop(func(id string) bool { return id == "a" })
		want("b", "c")
		<-time.After(endTimeout/2 + 1)
		if !f.late("b") || f.late("c") || f.late("a") {
			t.Errorf("late(b, c, a) = %v, %v, %v, want true, false, false", f.late("b"), f.late("c"), f.late("a"))
		}
		<-time.After(3 * endTimeout)
		want("c")
		<-time.After(endTimeout)
		want()
	})
}
