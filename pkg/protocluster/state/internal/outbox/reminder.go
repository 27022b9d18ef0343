package outbox

import (
	"google.golang.org/protobuf/proto"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/statepb"
	"github.com/protocluster/workshop/pkg/protocluster/internal/ops/callstatus"
	"github.com/protocluster/workshop/pkg/protocluster/internal/wire"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
)

// This file lets a reminder that saves changes before its last step continue as a posted message, so that it can be parked.

// AttemptOfReminder returns the attempt that stands for m, which the identity id is handling. Only its placeholder is ever stored.
func AttemptOfReminder(id cluster.Identity, m *statepb.Reminder) *Attempt {
	data, _ := proto.Marshal(m) // never fails, because a reminder's name is valid UTF-8
	payload := driver.Payload{Type: callstatus.ReminderType, Data: data}
	return &Attempt{ID: m.GetId(), From: id, To: id, Payload: payload, Delayed: true, reminder: m}
}

// RunsReminder reports whether a reminder with the given name has saved changes, and is unfinished.
func (in *Inbox) RunsReminder(name string) bool {
	for _, p := range in.unfinished {
		if p.reminder != nil && p.reminder.GetName() == name && !p.erased {
			return true
		}
	}
	return false
}

// decode returns what the handler receives for m, which may be a parked reminder that an operator has retried.
func (in *Inbox) decode(m *driver.Message) (any, error) {
	if name := messageType(m); name != callstatus.ReminderType {
		return wire.DecodeStored(in.client.Types(), name, m.Payload.Data)
	}
	due := new(statepb.Reminder)
	err := proto.Unmarshal(m.Payload.Data, due)
	return in.activation.ReminderMessage(due), err
}
