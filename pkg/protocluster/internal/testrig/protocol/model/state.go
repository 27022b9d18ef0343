package model

import "math/bits"

// gone is the installed epoch of a node that has permanently stopped. It is greater than
// any real epoch.
const gone = 15

// settled is the age of a view whose predecessor no longer matters, because R2 and R3
// hold permanently for every member.
const settled = 15

// State is the combined state of the store and the nodes. It is comparable and contains
// no pointers. A search renumbers epochs from the oldest relevant view, so its epochs can
// be lower than those that Apply produces.
type State struct {
	until pairs  // remaining time of each grant, in ticks
	older pairs  // the same, for grants issued before the voter installed its view
	marks pairs  // excluded, forgotten, counted
	views uint64 // byte e is the view of epoch e
	since uint32 // nibble e is the time since the store held view e without an override

	at      [Nodes]uint8 // each node's installed epoch, 0 if none, or gone
	done    [Nodes]uint8 // bit e is set if the node sent a barrier to all for view e
	carried [Nodes]uint8 // the ticks for which the node's activation may run on a lease from an earlier view

	epoch    uint8 // epoch of the stored view
	made     uint8 // age of the stored view, capped at the longest wait; or settled
	changes  uint8 // view changes so far, if they are limited
	active   Set   // nodes that hold an activation of the identity
	used     Set   // nodes that have ever been admitted
	ended    Set   // nodes whose processes have provably exited
	past     Set   // owners in the discarded views since the last complete one
	wait     uint8 // age of the override intent plus one, or 0
	override bool  // an override intent is in the store
	forced   bool  // an override wrote the newest view and closed the previous one
	token    uint8 // the highest epoch in which the identity was activated
	fault    Fault // a step invariant violated on the path to this state
}

// Epoch returns the epoch of the newest view.
func (s *State) Epoch() int { return int(s.epoch) }

// View returns the view of an epoch, or an empty view if it has been discarded.
func (s *State) View(epoch int) View { return View(s.views >> (8 * epoch)) }

// Newest returns the view in the store.
func (s *State) Newest() View { return s.View(int(s.epoch)) }

// Installed returns the epoch that node i has installed, or 0.
func (s *State) Installed(i int) int {
	if s.at[i] == gone {
		return 0
	}
	return int(s.at[i])
}

// Active returns the nodes that hold an activation, with or without a lease.
func (s *State) Active() Set { return s.active }

// Promise returns the remaining ticks of voter c's grant to member i.
func (s *State) Promise(c, i int) int { return s.until.at(c, i) }

// Excluded reports whether voter c excludes i in its installed view.
func (s *State) Excluded(c, i int) bool { return s.marks.has(excluded, c, i) }

// Barrier reports whether node i has sent a barrier to all for an epoch.
func (s *State) Barrier(i, epoch int) bool { return s.done[i]>>epoch&1 == 1 }

// Overridden reports whether an override intent is in the store.
func (s *State) Overridden() bool { return s.override }

// Confirmation returns the number of ticks since the store held an epoch without an override,
// capped at the horizon.
func (s *State) Confirmation(epoch int) int { return int(s.since>>(4*epoch)) & 15 }

func (s *State) setView(epoch int, v View) {
	s.views = s.views&^(0xff<<(8*epoch)) | uint64(v)<<(8*epoch)
}

func (s *State) setConfirmation(epoch, age int) {
	s.since = s.since&^(15<<(4*epoch)) | uint32(age)<<(4*epoch)
}

// installed returns a voter's epoch. The store is always at the newest.
func (s *State) installed(c int) int {
	if c == Store {
		return int(s.epoch)
	}
	return int(s.at[c])
}

// Hash returns a seeded 64-bit hash of the state. Like wyhash (Wang Yi, 2019), it
// multiplies to 128 bits and folds the halves.
func (s *State) Hash(seed uint64) uint64 {
	pack := func(a, b, c, d uint8) uint64 { return uint64(a) | uint64(b)<<8 | uint64(c)<<16 | uint64(d)<<24 }
	bit := func(b bool) uint8 {
		if b {
			return 1
		}
		return 0
	}
	nodes := pack(s.at[0], s.at[1], s.at[2], s.at[3]) | pack(s.done[0], s.done[1], s.done[2], s.done[3])<<32
	store := pack(s.epoch, s.made, s.changes, s.wait) | pack(bit(s.override), bit(s.forced), s.token, uint8(s.fault))<<32
	sets := pack(uint8(s.active), uint8(s.used), uint8(s.past), uint8(s.ended)) | uint64(s.since)<<32
	h := fold(uint64(s.until)^seed^0xa0761d6478bd642f, uint64(s.older)^0xe7037ed1a0b428db)
	h = fold(h^uint64(s.marks), s.views^0x8ebc6af09c88c6e3)
	h = fold(h^nodes, store^0x589965cc75374cc3)
	h = fold(h^pack(s.carried[0], s.carried[1], s.carried[2], s.carried[3]), seed^0x589965cc75374cc3)
	return fold(h^sets, seed^0x1d8e4e27c47d124f)
}

func fold(a, b uint64) uint64 {
	hi, lo := bits.Mul64(a, b)
	return hi ^ lo
}
