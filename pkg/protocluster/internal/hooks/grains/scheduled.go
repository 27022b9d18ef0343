package grains

import (
	"encoding/base64"
	"strings"
)

// scheduledPrefix begins the name of each reminder that holds a call. It is part of the stored format.
const scheduledPrefix = "protocluster-call "

// A ScheduledCall is a call of a typed grain's method that is stored as the name of a reminder.
type ScheduledCall struct {
	Method string
	Type   string // of the request
	Data   []byte
}

// Name returns the name of the reminder that holds c.
func (c ScheduledCall) Name() string {
	return scheduledPrefix + c.Method + " " + c.Type + " " + base64.RawURLEncoding.EncodeToString(c.Data)
}

// ParseScheduledCall is the inverse of Name. It returns false for the name of any other reminder.
func ParseScheduledCall(name string) (ScheduledCall, bool) {
	rest, ok := strings.CutPrefix(name, scheduledPrefix)
	if !ok || strings.Count(rest, " ") != 2 {
		return ScheduledCall{}, false
	}
	parts := strings.Split(rest, " ")
	data, err := base64.RawURLEncoding.DecodeString(parts[2])
	if err != nil {
		return ScheduledCall{}, false
	}
	return ScheduledCall{parts[0], parts[1], data}, true
}

// Methods is the key of a []string in the Props of a typed kind: every name under which it has a method. The
// kind's service does not list the methods of the services that extend it.
type Methods struct{}
