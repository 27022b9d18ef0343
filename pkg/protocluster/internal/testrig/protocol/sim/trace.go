package sim

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

// note is an unformatted trace entry.
type note struct {
	at      time.Duration
	what    what
	proc    int32
	from    int32
	number  uint64
	flag    bool
	text    string
	view    *sealedview.View
	message sealedview.Message
}

// what is the type of a note.
type what uint8

const (
	noteStart what = iota
	noteStop
	noteHear
	noteInstall
	noteEvicted
	noteWrite
	noteApply
	noteActivate
	noteRelease
	noteDrained
	notePulled
	noteLease
	noteWarn
	noteFault
)

// trace keeps the most recent notes and a digest of all of them.
type trace struct {
	now   *time.Duration
	procs *processes

	ring   [512]note
	count  uint64
	digest uint64
	out    io.Writer // receives every note, if non-nil
}

// add records a note at the current time.
func (t *trace) add(n note) {
	n.at = *t.now
	t.ring[t.count%uint64(len(t.ring))] = n
	t.count++
	d := t.digest ^ uint64(n.at)<<8 ^ uint64(n.what) ^ uint64(n.proc)<<48 ^ uint64(n.from)<<56 ^ n.number<<20
	if n.view != nil {
		d ^= n.view.Epoch << 3
	}
	t.digest = mix(d + 0x9e3779b97f4a7c15)
	if t.out != nil {
		fmt.Fprintln(t.out, t.line(n))
	}
}

// fault records the description of a fault.
func (t *trace) fault(text string) { t.add(note{what: noteFault, proc: -1, text: text}) }

// tail formats the most recent notes, omitting routine messages.
func (t *trace) tail(most int) []string {
	var lines []string
	for i := t.count; i > 0 && t.count-i < uint64(len(t.ring)) && len(lines) < most; i-- {
		if n := t.ring[(i-1)%uint64(len(t.ring))]; !n.routine() {
			lines = append(lines, t.line(n))
		}
	}
	slices.Reverse(lines)
	return lines
}

// routine reports whether n is a routine message.
func (n *note) routine() bool {
	switch n.message.(type) {
	case sealedview.Renew, sealedview.Grant, sealedview.BarrierAck, sealedview.Ping, sealedview.Pong:
		return true
	}
	return false
}

// line formats a note.
func (t *trace) line(n note) string {
	who := ""
	if n.proc >= 0 {
		who = t.procs.all[n.proc].self.ID
	}
	var text string
	switch n.what {
	case noteStart:
		text = "starts"
	case noteStop:
		text = "ends: " + n.text
	case noteHear:
		text = fmt.Sprintf("receives from %s: %s", t.procs.all[n.from].self.ID, describe(n.message))
	case noteInstall:
		text = "installs " + viewText(n.view)
	case noteEvicted:
		text = "learns of its removal in " + viewText(n.view)
	case noteWrite:
		text = "starts writing " + viewText(n.view)
	case noteApply:
		text = "gets a conflict writing " + viewText(n.view)
		if n.flag {
			text = "has written " + viewText(n.view) + " to the store"
		}
	case noteActivate:
		text = fmt.Sprintf("activates identity %d", n.number)
	case noteRelease:
		text = fmt.Sprintf("releases identity %d", n.number)
	case notePulled:
		text = fmt.Sprintf("learns that %s does not hold identity %d", t.procs.all[n.from].self.ID, n.number)
	case noteDrained:
		text = "is drained"
	case noteLease:
		text = "loses its lease"
		if n.flag {
			text = "has a lease"
		}
	case noteWarn:
		text = "warns: " + n.text
	case noteFault:
		who, text = "*", n.text
	}
	return fmt.Sprintf("%10.6f  %-4s %s", n.at.Seconds(), who, text)
}

func viewText(v *sealedview.View) string {
	if v == nil {
		return "no view"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "view %s {", stampText(v.Stamp))
	for i := range v.Members {
		if i > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(v.Members[i].ID)
		if v.Members[i].State == sealedview.Leaving {
			b.WriteString("(leaving)")
		}
	}
	b.WriteByte('}')
	if v.Before.Epoch != 0 {
		fmt.Fprintf(&b, " after %s", stampText(v.Before))
	}
	if len(v.Excluded) > 0 {
		fmt.Fprintf(&b, " excluding %v", v.Excluded)
	}
	if v.Override != "" {
		fmt.Fprintf(&b, " with override %s", v.Override)
	}
	if v.Forced {
		b.WriteString(" by override")
	}
	return b.String()
}

func stampText(s sealedview.Stamp) string { return fmt.Sprintf("%d/%s", s.Epoch%1e9, s.Seal) }

func describe(m sealedview.Message) string {
	switch m := m.(type) {
	case sealedview.Renew:
		return fmt.Sprintf("renew %s #%d leased=%t", stampText(m.View), m.Seq, m.Leased)
	case sealedview.Grant:
		return fmt.Sprintf("grant %s #%d granted=%t sealed=%t age=%v", stampText(m.View), m.Seq, m.Granted, m.Sealed, m.StoreAge)
	case sealedview.Exclude:
		return fmt.Sprintf("exclude %s in %s", m.Target, stampText(m.View))
	case sealedview.Excluded:
		return fmt.Sprintf("excluded %s in %s: %t, grant expires in %v", m.Target, stampText(m.View), m.Excluded, m.Remaining)
	case sealedview.ViewUpdate:
		return "push " + viewText(m.View)
	case sealedview.Barrier:
		return fmt.Sprintf("barrier %s all=%t of=%x", stampText(m.View), m.ToAll, m.RelayedBitmap)
	case sealedview.BarrierAck:
		return fmt.Sprintf("heard barrier %s all=%t", stampText(m.View), m.ToAll)
	}
	return fmt.Sprintf("%T", m)
}
