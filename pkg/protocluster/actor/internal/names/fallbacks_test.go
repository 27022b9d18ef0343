package names_test

import (
	"fmt"
	"sync"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/actor/internal/names"
)

func TestFallbacks(t *testing.T) {
	var all names.Fallbacks[int]
	if all.Take("a/b", 1) {
		t.Error("Take succeeded without any handler")
	}
	var got []string
	for _, prefix := range []string{"a/", "a/b", "c/"} {
		all.Add(prefix, func(name string, e int) bool {
			got = append(got, fmt.Sprint(prefix, name, e))
			return e > 1 || prefix == "c/"
		})
	}
	if all.Take("a/b", 1) || !all.Take("a/b", 2) || !all.Take("c/", 1) || all.Take("d", 2) {
		t.Error("Take reached the wrong handler, or none")
	}
	if want := "[a/a/b1 a/ba/b1 a/a/b2 c/c/1]"; fmt.Sprint(got) != want {
		t.Errorf("called %v, want %v", got, want)
	}
	all.Add("a/", nil)
	if got = nil; !all.Take("a/b", 2) || fmt.Sprint(got) != "[a/ba/b2]" {
		t.Errorf("called %v after removing the first handler, want only the second", got)
	}
}

func TestFallbacks_Concurrent(t *testing.T) {
	var all names.Fallbacks[int]
	var wg sync.WaitGroup
	for i := range 8 {
		wg.Go(func() {
			all.Add("a", func(_ string, e int) bool { return e == i })
			if !all.Take("a", i) {
				t.Errorf("no handler accepted %d", i)
			}
		})
	}
	wg.Wait()
}
