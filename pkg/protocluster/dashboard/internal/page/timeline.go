package page

import (
	"fmt"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

// maxEvents is the number of events to keep.
const maxEvents = 200

// An event is an entry in the dashboard's event log.
type event struct {
	ID     uint64    `json:"id"`
	At     time.Time `json:"at"`
	Weight string    `json:"weight"`
	Text   string    `json:"text"`
	Member string    `json:"member,omitempty"` // address of the member concerned
	Epoch  uint64    `json:"epoch,omitempty,string"`
}

// A timeline holds recent events, oldest first. The slice is copy-on-write.
type timeline struct {
	events []event
	last   uint64
}

func (t *timeline) add(e event, format string, args ...any) {
	t.last++
	e.ID, e.Text = t.last, fmt.Sprintf(format, args...)
	if e.At.IsZero() {
		e.At = time.Now()
	}
	if e.Weight == "" {
		e.Weight = survey.Plain
	}
	kept := t.events[max(0, len(t.events)+1-maxEvents):]
	t.events = append(slices.Clip(kept), e)
}

// after returns the events that follow the one with the given ID.
func after(events []event, id uint64) []event {
	for i, e := range events {
		if e.ID > id {
			return events[i:]
		}
	}
	return nil
}
