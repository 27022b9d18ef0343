package model

import "math/bits"

// Nodes is the maximum number of nodes in a model. Lower-numbered members are older.
const Nodes = 4

// Store is the view store's number as a voter.
const Store = Nodes

const maxVoters = Nodes + 1

// Set is a set of nodes, possibly including the store.
type Set uint8

func setOf(i int) Set { return 1 << i }

// firstNodes returns the set of nodes 0 to n-1.
func firstNodes(n int) Set { return 1<<n - 1 }

// Has reports whether i is in the set.
func (s Set) Has(i int) bool { return s>>i&1 == 1 }

// Len returns the size of the set.
func (s Set) Len() int { return bits.OnesCount8(uint8(s)) }

// last returns the highest number in a non-empty set.
func (s Set) last() int { return bits.Len8(uint8(s)) - 1 }

// list returns the numbers in the set.
func (s Set) list() []int {
	var numbers []int
	for i := range maxVoters {
		if s.Has(i) {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

// View is the set of members in one epoch, and the subset that is leaving.
type View uint8

func viewOf(members, leaving Set) View { return View(members | leaving<<Nodes) }

// Members returns all members, including those that are leaving.
func (v View) Members() Set { return Set(v) & (1<<Nodes - 1) }

// Leaving returns the members that no longer own identities.
func (v View) Leaving() Set { return Set(v >> Nodes) }

// Active returns the members that can own identities.
func (v View) Active() Set { return v.Members() &^ v.Leaving() }
