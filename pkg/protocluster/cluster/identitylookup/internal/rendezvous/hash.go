package rendezvous

// These functions determine the placement of every identity. Changing any result would
// make two releases disagree during a rolling upgrade, so the vectors in golden_test.go
// must never change.

// FNV-1a, 64 bit; Fowler, Noll & Vo, draft-eastlake-fnv.
const (
	fnvOffset = 14695981039346656037
	fnvPrime  = 1099511628211
)

// nameHash returns the member's contribution to a score. The result is mixed because FNV
// gives similar hashes to names that differ only in the last digit.
func nameHash(name string) uint64 { return mix(fnv1a(fnvOffset, name)) }

// keyHash returns the key's contribution to a score. The kind is length-prefixed, so that
// ("ab", "c") and ("a", "bc") differ.
func keyHash(key Key) uint64 {
	h := uint64(fnvOffset)
	for n, i := uint64(len(key.Kind)), 0; i < 8; i++ {
		h = (h ^ n>>(8*i)&0xff) * fnvPrime
	}
	return fnv1a(fnv1a(h, key.Kind), key.Identity)
}

// score ranks a member for a key. The highest score wins.
func score(name, key uint64) uint64 { return mix(name ^ key) }

func fnv1a(h uint64, s string) uint64 {
	for i := range len(s) {
		h = (h ^ uint64(s[i])) * fnvPrime
	}
	return h
}

// mix is a bijection in which each input bit flips each output bit with probability one
// half. It is the finalizer of SplitMix64 (Steele, Lea & Flood, OOPSLA 2014) with the
// constants of Stafford's variant 13.
func mix(z uint64) uint64 {
	z = (z ^ z>>30) * 0xbf58476d1ce4e5b9
	z = (z ^ z>>27) * 0x94d049bb133111eb
	return z ^ z>>31
}
