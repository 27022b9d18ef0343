package background

import "testing"

const here = "internal/base/background."

func outer(f func() bool) bool {
	ask := func() bool { return f() }
	return ask()
}

func deep(n int, f func() bool) bool {
	if n == 0 {
		return f()
	}
	return deep(n-1, f)
}

func asking(functions ...string) func() bool {
	return func() bool { return within(functions...) }
}

func TestWithin(t *testing.T) {
	for _, row := range []struct {
		name string
		got  bool
		want bool
	}{
		{"direct caller", outer(asking(here + "outer")), true},
		{"one of several names", outer(asking("nobody", here+"outer")), true},
		{"deep in the stack", outer(func() bool { return deep(200, asking(here+"outer")) }), true},
		{"name is only a prefix", outer(asking(here + "oute")), false},
		{"other callers", deep(200, asking(here+"outer")), false},
		{"no names", outer(asking()), false},
		{"on a new goroutine", outer(func() bool {
			apart := make(chan bool)
			go func() { apart <- within(here + "outer") }()
			return <-apart
		}), false},
	} {
		if row.got != row.want {
			t.Errorf("%s: within = %t, want %t", row.name, row.got, row.want)
		}
	}
}
