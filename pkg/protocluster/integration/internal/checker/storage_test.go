package checker_test

import (
	"errors"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
)

func TestStorage_RejectsOlderTokens(t *testing.T) {
	s := checker.NewStorage()
	a, b := activation("a"), activation("b")
	for _, row := range []struct {
		by    checker.Activation
		value int64
		stale bool
	}{{a, 1, false}, {a, 2, false}, {b, 3, false}, {a, 4, true}, {b, 5, false}} {
		err := s.Save(row.by, row.value)
		if _, stale := errors.AsType[*checker.StaleError](err); stale != row.stale || !stale && err != nil {
			t.Errorf("Save(%v, %d) = %v, want stale: %v", row.by, row.value, err, row.stale)
		}
	}
	if got := s.Load("x"); got != 5 {
		t.Errorf("Load = %d, want 5", got)
	}
	if got := s.Load("y"); got != 0 {
		t.Errorf("Load of an unwritten register = %d, want 0", got)
	}
	if got := s.Conflicts(); len(got) > 0 {
		t.Errorf("Conflicts = %v, want none", got)
	}
}

func TestStorage_DetectsSharedToken(t *testing.T) {
	s := checker.NewStorage()
	a := activation("a")
	twin := a
	twin.Name = "twin"
	for _, by := range []checker.Activation{a, twin} {
		if err := s.Save(by, 1); err != nil {
			t.Error(err)
		}
	}
	if got := s.Conflicts(); len(got) != 1 {
		t.Errorf("Conflicts = %v, want one", got)
	}
}
