package actor

import (
	"strconv"
	"testing"
)

// The cell accounts for most of an idle actor's memory.
func TestSpawn_AllocatesOneCell(t *testing.T) {
	s := NewSystem()
	names := make([]string, 0, 5000)
	for i := range cap(names) {
		names = append(names, strconv.Itoa(i))
	}
	for what, opts := range map[string][]PropsOption{"an actor": nil, "a guarded actor": {statics{}.WithLeaseCheck(new(nopGuard))}} {
		props := PropsFromFunc(func(Context) {}, opts...)
		if n := testing.AllocsPerRun(1000, func() {
			if _, err := s.spawn(props, nil, names[0]); err != nil { // never woken, so nothing else allocates
				t.Fatal(err)
			}
			names = names[1:]
		}); n != 1 {
			t.Errorf("%s allocates %v times, want 1", what, n)
		}
	}
	if err := s.Shutdown(t.Context()); err != nil {
		t.Error(err)
	}
}

type nopGuard struct{}

func (*nopGuard) Admit(*PID) bool { return false }
