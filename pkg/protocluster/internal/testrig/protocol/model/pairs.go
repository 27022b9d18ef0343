package model

import "math/bits"

// A pairs holds one octal digit for each (voter, member) pair, so that a tick can
// decrement all twenty grants at once. Digit 4c+i is voter c's entry for member i.
type pairs uint64

// everyPair has a 1 in every digit.
const everyPair pairs = 0o1111_1111_1111_1111_1111

// The flags in each digit of State.marks.
const (
	excluded  pairs = 1 << iota // the voter excludes the member in its installed view
	forgotten                   // the voter has forgotten its grant; only under mutations
	counted                     // the member counts the grant toward its lease
)

// row returns a mask with a 1 in each of voter c's digits.
func row(c int) pairs { return 0o1111 << (12 * c) }

// column returns a mask with a 1 in each of member i's digits.
func column(i int) pairs { return 0o0001_0001_0001_0001_0001 << (3 * i) }

func (p pairs) at(c, i int) int { return int(p>>(12*c+3*i)) & 7 }

func (p *pairs) set(c, i, value int) {
	shift := 12*c + 3*i
	*p = *p&^(7<<shift) | pairs(value)<<shift
}

// has reports whether the pair (c, i) has the mark.
func (p pairs) has(mark pairs, c, i int) bool { return p>>(12*c+3*i)&mark != 0 }

// nonzero returns a mask with a 1 in each nonzero digit.
func (p pairs) nonzero() pairs { return (p | p>>1 | p>>2) & everyPair }

// tick decrements each nonzero digit.
func (p pairs) tick() pairs { return p - p.nonzero() }

// with counts the digits selected by where that have the mark.
func (p pairs) with(mark, where pairs) int { return bits.OnesCount64(uint64(p & (where * mark))) }

// rows returns the union of the rows of the voters in s.
func rows(s Set) pairs {
	var p pairs
	for c := range maxVoters {
		if s.Has(c) {
			p |= row(c)
		}
	}
	return p
}

// columns returns the union of the columns of the members in s.
func columns(s Set) pairs {
	var p pairs
	for i := range Nodes {
		if s.Has(i) {
			p |= column(i)
		}
	}
	return p
}
