package window

// MaxFill is how many times full a grain may become by overdrafts, which are messages that it takes although it is full.
const MaxFill = 2

// A Move is what a deadlocked sender does.
type Move uint8

// The results of [BreakDeadlock].
const (
	KeepWaiting Move = iota // another grain of the cycle will overdraw
	Overdraw
	GiveUp // the cycle is growing
)

// BreakDeadlock returns the move of a grain whose receiver is full, and is waiting for that grain's room, directly or through others.
// It takes how full the two are, as parts of their limits. Some grain of every cycle is at least as full as its receiver.
func BreakDeadlock(sender, receiver float64) Move {
	switch {
	case sender < receiver:
		return KeepWaiting
	case receiver >= MaxFill:
		return GiveUp
	}
	return Overdraw
}
