package grains

// A HeldSend is a one-way message that has found room, and waits for the save of the step that has sent it. Only the first call of
// Send or Drop has an effect. Neither blocks, and any goroutine may call them.
type HeldSend interface {
	// Receiver returns the grain that it is for.
	Receiver() (kind, identity string)
	// Size returns the bytes that it counts toward the limits of its receiver.
	Size() int
	// Send hands it to the node.
	Send()
	// Drop gives it up. The argument is nil if the step was discarded, and otherwise the error of a save that may have been applied.
	Drop(unknown error)
}
