package outbox

// Interrupt interrupts p as if it had been dropped, although its row remains.
func (p *Attempt) Interrupt() { p.interruptDropped("") }
