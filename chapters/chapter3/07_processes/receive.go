package processes

import (
	"bufio"
	"cmp"
	"net"
	"strconv"
	"time"

	frames "github.com/protocluster/workshop/chapters/chapter3/02_frames"
	"github.com/protocluster/workshop/pkg/protocluster/actor"
)

// accept accepts connections until the listener is closed.
func (r *Remote) accept(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if err != nil {
			return
		}
		r.mu.Lock()
		r.accepts[conn] = struct{}{}
		r.mu.Unlock()
		if r.start(func() { r.read(conn) }) != nil {
			_ = conn.Close()
		}
	}
}

// read reads letters from conn until it is closed or delivers invalid data.
func (r *Remote) read(conn net.Conn) {
	defer func() {
		_ = conn.Close()
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.accepts, conn)
	}()
	stream := bufio.NewReader(conn)
	for {
		data, err := frames.Read(stream)
		if err != nil {
			return
		}
		message, err := r.types.Decode(data)
		l, ok := message.(letter)
		if err != nil || !ok {
			r.system.Logger().Warn("closing connection after invalid data", "from", conn.RemoteAddr(), "error", err)
			return
		}
		r.receive(l)
	}
}

// receive dispatches an incoming letter.
func (r *Remote) receive(l letter) {
	p, err := r.peer(l.From)
	if err != nil {
		return // this node has stopped
	}
	r.heard(p)
	message, err := r.decode(l.Message)
	switch {
	case l.Answer && err != nil:
		p.requests.Reply(l.Number-1, err)
	case l.Answer:
		p.requests.Reply(l.Number-1, message)
	case l.To == "":
		r.control(p, message)
	default:
		r.deliverLocal(l, message, err)
	}
}

// maxWait is how long to wait for an actor's reply if the caller set no deadline.
const maxWait = time.Minute

// deliverLocal delivers a message to a local actor. For a request, it creates a future that
// forwards the reply to the calling node.
func (r *Remote) deliverLocal(l letter, message any, err error) {
	e := actor.Envelope{Message: message, Sender: l.Sender}
	var answer *actor.Future
	if l.Number != 0 {
		answer = r.system.NewFuture(cmp.Or(l.Wait, maxWait) + r.config.DeadAfter) // by then, the caller has given up
		answer.PipeTo(actor.NewPID(l.From, replyPrefix+strconv.FormatUint(l.Number, 10)))
		e.Sender = answer.PID()
	}
	if err == nil {
		err = r.system.Receive(l.To, e)
	}
	switch {
	case err == nil:
	case answer != nil:
		answer.Fail(&actor.RejectedError{Reason: undelivered{err.Error()}})
	default:
		r.system.Events().Publish(&actor.DeadLetter{To: actor.NewPID(r.address, l.To), Message: message, Sender: l.Sender, Reason: err})
	}
}
