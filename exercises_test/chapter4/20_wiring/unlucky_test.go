package wiring_test

import "testing"

func TestLimitation_CallerCannotTellWhatWasLost(t *testing.T) {
	inWorld(t, "Two calls fail with the same error, although the actor has handled only one of them.", func(w *world) {
		id := userOf("n2")
		w.ask("n1", id)

		for _, l := range []loss{aMessage, aReply} {
			w.note("", "the network will lose the next %s", l)
			w.lose(l)
			w.call("n1", id, 0)
			w.finish()
		}

		w.ask("n1", id)
		w.note("", "the count includes m3, but not m2")
	})
}
