package codec

import (
	"iter"
	"maps"
	"slices"
)

// maxGuesses limits the work of Guesses.
const maxGuesses = 100

// Guesses returns the values that stored data may stand for, if it is unreadable only because of unknown fields. The
// first ignores those fields. Each of the others takes one of them for a misspelling of a field that the data lacks.
// Guesses returns nil if the data has any other fault, or too many meanings.
func (c *Codec) Guesses(version int, data []byte) (values []any) {
	tree := parse(data)
	strays := c.shape().strays("", tree)
	if version != c.version || len(strays) == 0 || c.variants != nil {
		return nil
	}
	guess := func() bool {
		v := c.fresh()
		if safely(func() error { return c.Decode(text(tree), v) }) != nil {
			return false
		}
		values = append(values, v)
		return true
	}
	unknown := make([]any, len(strays))
	for i, s := range strays {
		unknown[i] = s.object[s.name]
		delete(s.object, s.name)
	}
	if !guess() {
		return nil
	}
	for i, s := range strays {
		for _, name := range s.shape.absent(maps.Keys(s.object)) {
			f := s.shape.Fields[name]
			s.object[name] = unknown[i]
			// A field that is always written has been renamed, and its type has changed too.
			if !guess() && !f.Omitted {
				if s.object[name] = f.sample(); s.object[name] == nil || !guess() {
					return nil
				}
			}
			if delete(s.object, name); len(values) > maxGuesses {
				return nil
			}
		}
	}
	return values
}

// absent returns the fields that an object with the given members lacks.
func (s *shape) absent(members iter.Seq[string]) []string {
	present := make(map[*shape]bool)
	for name := range members {
		present[s.field(name)] = true
	}
	return slices.DeleteFunc(sortedKeys(s.Fields), func(name string) bool { return present[s.Fields[name]] })
}
