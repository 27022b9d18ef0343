package terminal

// A Key is a key of the watch command that can stand for a suggested command.
type Key string

// The keys that stand for commands.
const (
	RunKey        Key = "r"
	HintKey       Key = "h"
	DiffKey       Key = "d"
	PriceKey      Key = "p"
	TraceKey      Key = "t"
	SimulationKey Key = "s"
	ReplayKey     Key = "a"
	FullReportKey Key = "f"
	LabKey        Key = "c"
	OnwardKey     Key = "n"
)

// Suggest returns the text that tells the learner to run command, which is about the exercise at hand. That is the command
// itself, unless [Terminal.OfferKeys] is in effect.
func (t *Terminal) Suggest(key Key, command string) string {
	if t.offer == nil {
		return command
	}
	return t.offer(key, command)
}

// OfferKeys makes [Terminal.Suggest] return the result of offer until undo is called. A nil offer brings back the commands.
func (t *Terminal) OfferKeys(offer func(key Key, command string) string) (undo func()) {
	before := t.offer
	t.offer = offer
	return func() { t.offer = before }
}
