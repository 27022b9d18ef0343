package codec

import (
	"iter"
	"maps"
	"slices"
)

// This file guesses what a stored state means if it has fields that its type lacks, so that package index can tell which keys it may
// have. It edits the decoded JSON (tree.go), guided by the type's shape (shape.go).

// maxGuesses limits the work of Guesses.
const maxGuesses = 100

// Guesses returns the values that stored data may stand for, if it is unreadable only because of unknown fields. The
// first ignores those fields. Each of the others takes one of them for a misspelling of a field that the data lacks.
// Guesses returns nil if the data has any other fault, or too many meanings.
func (c *Codec) Guesses(version int, data []byte) (values []any) {
	tree := parseTree(data)
	members := c.shape().unknownMembers("", tree)
	if version != c.version || len(members) == 0 || c.variants != nil {
		return nil
	}
	addGuess := func() (decoded bool) { // adds the value of the tree as it is now
		v := c.newValue()
		if catchPanic(func() error { return c.Decode(encodeTree(tree), v) }) != nil {
			return false
		}
		values = append(values, v)
		return true
	}
	unknownValues := make([]any, len(members))
	for i, member := range members {
		unknownValues[i] = member.object[member.name]
		delete(member.object, member.name)
	}
	if !addGuess() {
		return nil
	}
	for i, member := range members {
		for _, name := range member.shape.missingFields(maps.Keys(member.object)) {
			f := member.shape.Fields[name]
			member.object[name] = unknownValues[i]
			// If the value doesn't fit a field that is always written, that field was renamed and changed its type too.
			if !addGuess() && !f.Omitted {
				member.object[name] = f.sample()
				if member.object[name] == nil || !addGuess() {
					return nil
				}
			}
			delete(member.object, name)
			if len(values) > maxGuesses {
				return nil
			}
		}
	}
	return values
}

// missingFields returns the fields that an object with the given members lacks.
func (s *shape) missingFields(members iter.Seq[string]) []string {
	present := make(map[*shape]bool)
	for name := range members {
		present[s.fieldForMember(name)] = true
	}
	return slices.DeleteFunc(sortedKeys(s.Fields), func(name string) bool { return present[s.Fields[name]] })
}
