package cluster

import "strings"

// A Method identifies one method of one kind of typed grain, in the form "shop.Cart/Add". Generated code has a constant for each,
// such as shoppb.CartGrainAddMethod.
//
// A call has only the method's name, which other kinds can have too, so it can't be compared with a Method. Use [Method.Matches].
type Method string

// Matches reports whether a call to id with the given method name is a call of m. Authorizers get both as arguments, and filters
// find them in their [Call]. If you have changed the Name of the kind, compare id.Kind and [Method.Name] yourself.
func (m Method) Matches(id Identity, name string) bool {
	return id.Kind == m.Kind() && name == m.Name()
}

// Kind returns the name that the generated constructor gives to the method's kind, or "" if m is only a method's name.
func (m Method) Kind() string { return string(m[:max(strings.IndexByte(string(m), '/'), 0)]) }

// Name returns the name of the method, without its kind.
func (m Method) Name() string { return string(m[strings.IndexByte(string(m), '/')+1:]) }
