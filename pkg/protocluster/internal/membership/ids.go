package membership

import (
	"strconv"
	"strings"
)

// nthID returns the ID of a node's nth incarnation. A removed node always rejoins under a
// new ID.
func nthID(first string, n int) string {
	if n == 1 {
		return first
	}
	return first + "." + strconv.Itoa(n)
}

// FirstID returns the ID of the first incarnation of the node that has, or had, the given
// ID.
func FirstID(id string) string {
	first, _, _ := strings.Cut(id, ".")
	return first
}
