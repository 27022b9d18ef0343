package actor

// A Transport delivers messages to actors on other nodes. A system has at most one, which
// is set by [System.Attach]. Its methods are called concurrently and must not block on
// the network.
type Transport interface {
	// Deliver queues e for an actor on another node. An error means that the message was
	// rejected and nothing was sent.
	Deliver(to *PID, e Envelope) error
	// DeliverSystem queues a Watch, Unwatch or Stop for an actor on another node, or a
	// Terminated for a watcher on another node.
	DeliverSystem(to *PID, m SystemMessage)
}

// A SystemMessage is handled ahead of all queued messages. It is one of [*Watch],
// [*Unwatch], [*Stop] and [*Terminated].
type SystemMessage interface{ systemMessage() }

type (
	// Watch asks an actor to notify Watcher when it stops.
	Watch struct{ Watcher *PID }
	// Unwatch cancels a Watch.
	Unwatch struct{ Watcher *PID }
	// Stop tells an actor to stop after its current message.
	Stop struct{}
)

// inTurn is a system message that runs a function in the receiving actor's turn.
type inTurn func()

func (*Watch) systemMessage()      {}
func (*Unwatch) systemMessage()    {}
func (*Stop) systemMessage()       {}
func (*Terminated) systemMessage() {}
func (inTurn) systemMessage()      {}
