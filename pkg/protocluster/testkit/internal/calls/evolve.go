package calls

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Evolve compares r, which is from [Of], with an earlier record. It returns the changes that a stored call can't survive, and
// advice on the others. It adds the members that have been removed to r, so that a later use of their numbers is detected.
func (r *Record) Evolve(old *Record) (breaking, cautions []string) {
	c := comparison{old: old, next: r, seen: map[[2]string]bool{}}
	for _, method := range slices.Sorted(maps.Keys(old.Methods)) {
		switch was, is := old.Methods[method], r.Methods[method]; is {
		case "":
			c.breaks("method %s was renamed or removed, or now streams, so its stored calls would be parked. In a renamed method, write: "+
				"option (protocluster.original_method) = %[1]q. To remove it, first release a version that doesn't post or schedule it. "+
				`Once none of its calls is stored, delete it from "methods" in the file`, method)
		case was:
			c.compareTypes(was, is)
		default:
			c.breaks("method %s takes %s instead of %s, so its stored calls would be parked. In a renamed message, write: "+
				"option (protocluster.original_message) = %[3]q. For a different request, add a method", method, is, was)
		}
	}
	for _, method := range slices.Sorted(maps.Keys(r.Methods)) {
		if old.Methods[method] == "" {
			c.cautions = append(c.cautions, fmt.Sprintf("method %s is new. Update every member before you call it", method))
		}
	}
	return append(c.breaking, r.Ambiguities(old.Methods)...), c.cautions
}

// Ambiguities returns the changes after which a message no longer selects its method, because another takes the same request.
// The argument old is the field Methods of an earlier record.
func (r *Record) Ambiguities(old map[string]string) (breaking []string) {
	for _, method := range slices.Sorted(maps.Keys(r.Methods)) {
		request := r.Methods[method]
		took := slices.DeleteFunc(slices.Collect(maps.Keys(old)), func(m string) bool { return old[m] != request })
		if len(took) == 1 && took[0] != method && r.Methods[took[0]] == request {
			breaking = append(breaking, fmt.Sprintf("method %s takes %s, like %s, so such a message from cluster.Send, cluster.Request, "+
				"state.Post or a topic would reach neither. Give it a request type of its own. If only the generated client calls %[3]s, "+
				`add %[1]q: %[2]q to "methods" in the file instead`, method, request, took[0]))
		}
	}
	return breaking
}

type comparison struct {
	old, next          *Record
	seen               map[[2]string]bool // the pairs of types that have been compared
	breaking, cautions []string
}

func (c *comparison) breaks(format string, args ...any) {
	c.breaking = append(c.breaking, fmt.Sprintf(format, args...))
}

// compareTypes checks that the type called nextName can read what the type called oldName wrote, and the reverse.
func (c *comparison) compareTypes(oldName, nextName string) {
	if c.seen[[2]string{oldName, nextName}] {
		return
	}
	c.seen[[2]string{oldName, nextName}] = true
	old, next := c.old.Types[oldName], c.next.Types[nextName]
	for _, number := range slices.Sorted(maps.Keys(old)) {
		c.compareMembers(nextName, number, old[number])
	}
	oneofs := map[string]member{} // the old form of the first field that is now in each oneof
	for _, number := range slices.Sorted(maps.Keys(next)) {
		is := next[number]
		was, existed := old[number]
		if is.Required != was.Required {
			c.breaks("%s.%s is required in only one of the two versions, which can't read all of the other's calls. Undo that",
				nextName, is.Name)
		}
		if !existed || is.Oneof == "" {
			continue
		}
		if first, ok := oneofs[is.Oneof]; !ok {
			oneofs[is.Oneof] = was
		} else if was.Oneof == "" || was.Oneof != first.Oneof {
			c.breaks("%s.%s now shares a oneof with %s, so a stored call that has both would lose one. Give the oneof new fields",
				nextName, is.Name, first.Name)
		}
	}
}

// compareMembers checks what has become of the member was, whose number is given, in the named type of the next record.
func (c *comparison) compareMembers(name string, number int32, was member) {
	next := c.next.Types[name]
	is, kept := next[number]
	switch moved := !was.Reserved && is.Name != was.Name && next.has(was.Name); {
	case moved:
		c.breaks("%s.%s no longer has the number %d, by which stored calls identify it. Keep the number, or reserve it and "+
			"choose a new name", name, was.Name, number)
	case !kept && c.next.reserved[name](number):
		if !was.Reserved {
			c.cautions = append(c.cautions, fmt.Sprintf("%s.%s was removed. Make sure that no stored call depends on it", name, was.Name))
		}
		next[number] = member{Name: was.Name, Type: was.Type, Reserved: true}
	case !kept:
		c.breaks(`%s.%s was removed, but stored calls may have it. Add "reserved %d;", so that its number is never reused`,
			name, was.Name, number)
	case is.Reserved: // an earlier comparison with the same type has added it
	case was.Reserved && (is.Name != was.Name || is.Type != was.Type):
		c.breaks("%s.%s reuses the number %d, which stored calls may have for %s. Choose a new number", name, is.Name, number, was.Name)
	case is.Type == strings.Replace(was.Type, "int32", "int64", 1) && is.Type != was.Type:
		c.cautions = append(c.cautions, fmt.Sprintf("%s.%s is wider. Update every member before you give it a value beyond 32 bits",
			name, is.Name))
	case is.Type != was.Type:
		c.breaks("%s.%s changed from %s to %s, so stored calls may be misread. Add a field with a new number instead",
			name, is.Name, was.Type, is.Type)
	case was.Of != "" && is.Of != "":
		c.compareTypes(was.Of, is.Of)
	}
}

// has reports whether a member with the given name is in use.
func (ms members) has(name string) bool {
	for _, m := range ms {
		if m.Name == name && !m.Reserved {
			return true
		}
	}
	return false
}
