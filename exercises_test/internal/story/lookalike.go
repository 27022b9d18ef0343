package story

import (
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
)

// mismatch is an error that did not match the one that a test wanted.
type mismatch struct{ got, want error }

// Is is like [errors.Is], for a check that fails the test if it is false. The report then names the check,
// and explains an error that has the text of target but doesn't wrap it.
func (s *Story) Is(err, target error) bool {
	if errors.Is(err, target) {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unmatched = mismatch{err, target}
	return false
}

// explain adds to f what a reader can't see by comparing the printed result with the expected one.
func (s *Story) explain(f Failure) Failure {
	s.mu.Lock()
	m := s.unmatched
	s.mu.Unlock()
	if m.got == nil {
		m.got, _ = f.Got.(error)
		m.want, _ = f.Want.(error)
	}
	if m.got == nil || m.want == nil || errors.Is(m.got, m.want) {
		f.difference = difference(f.Got, f.Want)
		return f
	}
	f.difference = fmt.Sprintf("errors.Is does not find %q in the error.", m.want)
	if strings.Contains(m.got.Error(), m.want.Error()) {
		f.Misconception = ""
		f.Lesson = "The error has that text, but it doesn't wrap that error. Only %w and errors.Join wrap an error. " +
			"Check for %v, %s, a call to Error, or a new error with the same text."
	}
	return f
}

// difference describes how got differs from want if the two look alike, and returns "" otherwise.
func difference(got, want any) string {
	g, w := reflect.ValueOf(got), reflect.ValueOf(want)
	if !g.IsValid() || !w.IsValid() {
		return ""
	}
	gotText, wantText := fmt.Sprint(got), fmt.Sprint(want)
	switch {
	case g.Type() == reflect.PointerTo(w.Type()) || w.Type() == reflect.PointerTo(g.Type()):
		return fmt.Sprintf("The result is a %T, not a %T. A pointer and a value are different types.", got, want)
	case g.Type() == w.Type() && (g.Kind() == reflect.Slice || g.Kind() == reflect.Map) && g.Len()+w.Len() == 0 && g.IsNil() != w.IsNil():
		if g.IsNil() {
			return "The result is nil, not empty."
		}
		return "The result is empty, not nil."
	case gotText == wantText:
		if g.Type() != w.Type() && w.Kind() != reflect.String { // a string may only describe the wanted value
			return fmt.Sprintf("They print the same, but the result has the type %T, not %T.", got, want)
		}
	case slices.Equal(strings.Fields(strings.ToLower(gotText)), strings.Fields(strings.ToLower(wantText))):
		return fmt.Sprintf("Only spaces or capital letters differ: %q and %q.", gotText, wantText)
	case slices.Equal(elements(gotText), elements(wantText)) && (w.Kind() == reflect.Slice || !strings.ContainsAny(wantText, ",;")):
		return "The elements are the same, but their order differs."
	}
	return ""
}

// elements returns the sorted elements of a printed list.
func elements(list string) []string {
	return slices.Sorted(strings.FieldsSeq(strings.Trim(list, "[]")))
}
