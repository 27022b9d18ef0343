package story

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
)

func TestDifference_ExplainsLookalikes(t *testing.T) {
	type point struct{ X int }
	for _, row := range []struct {
		name      string
		got, want any
		says      string
	}{
		{"value for pointer", point{}, &point{}, "A pointer and a value"},
		{"pointer for value", &point{}, point{}, "A pointer and a value"},
		{"nil", []int(nil), []int{}, "is nil, not empty"},
		{"empty", map[int]int{}, map[int]int(nil), "is empty, not nil"},
		{"type", int64(1), 1, "int64, not int"},
		{"order", []int{2, 1}, []int{1, 2}, "order differs"},
		{"order in a log", "m1 Started", "Started m1", "order differs"},
		{"case", "hello ", "Hello", "spaces or capital letters"},
		{"other elements", []int{1, 1}, []int{1, 2}, ""},
		{"swapped counts", "1 lookups, 2 deliveries", "2 lookups, 1 deliveries", ""},
		{"no value", nil, 1, ""},
	} {
		if got := difference(row.got, row.want); !strings.Contains(got, row.says) || row.says == "" && got != "" {
			t.Errorf("%s: difference = %q, want %q", row.name, got, row.says)
		}
	}
}

func TestIs_ExplainsUnwrappedError(t *testing.T) {
	prepared := Failure{Misconception: "m", Lesson: "Prepared."}
	for _, row := range []struct {
		err          error
		says, lesson string
	}{
		{errors.New("ask: " + context.Canceled.Error()), `does not find "context canceled"`, "doesn't wrap"},
		{context.DeadlineExceeded, `does not find "context canceled"`, "Prepared."},
		{fmt.Errorf("ask: %w", context.Canceled), "", "Prepared."},
		{nil, "", "Prepared."},
	} {
		s := new(Story)
		s.Is(row.err, context.Canceled)
		f := s.explain(prepared)
		if !strings.Contains(f.difference, row.says) || row.says == "" && f.difference != "" || !strings.Contains(f.Lesson, row.lesson) {
			t.Errorf("the failure for %v = %+v, want %q and the lesson %q", row.err, f, row.says, row.lesson)
		}
	}
}
