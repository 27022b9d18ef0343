package room

import (
	"regexp"
	"time"

	"github.com/protocluster/workshop/cmd/workshop/internal/agenda"
)

// State is a learner's status on an exercise.
type State string

// The possible states.
const (
	Working State = "working"
	Solved  State = "solved"
	Left    State = "left" // the learner left the room
)

// Where describes the exercise that a learner tested last. The zero value means no
// change.
type Where struct {
	Exercise string `json:"exercise"` // "4.3"
	State    State  `json:"state"`
	Mistake  string `json:"mistake"` // ID of a misconception, an abnormal result such as "deadlock", or ""
}

// Record is the only data that a learner's machine sends.
type Record struct {
	Word string `json:"word"` // the room's join code
	ID   string `json:"id"`   // generated randomly on joining
	Sign string `json:"sign"` // nickname, such as "blue otter" or "seat 12"; if empty, the room assigns one
	Where
	Hand int `json:"hand"` // 0 if lowered; otherwise the number of times it has been raised
}

// Reply is a room's response to a record.
type Reply struct {
	Sign   string        `json:"sign"`
	Ahead  int           `json:"ahead"` // number of learners ahead in the help queue
	Agenda agenda.Agenda `json:"agenda,omitzero"`
}

const (
	// Day is the lifetime of a room. A membership expires this long after joining, and a
	// room that has been closed for this long is not reopened.
	Day = 12 * time.Hour

	maxRecordSize = 1 << 10 // bytes
	maxHand       = 1 << 20
)

var isID = regexp.MustCompile(`^[0-9a-f]{16}$`)

// valid reports whether the record is well formed. It does not check the record against
// the course.
func (r *Record) valid() bool {
	at := r.State == Working || r.State == Solved
	if r.Exercise == "" {
		at = r.State == "" || r.State == Left
	}
	return isID.MatchString(r.ID) && (r.Sign == "" || isNickname(r.Sign)) && at && r.Hand >= 0 && r.Hand <= maxHand
}
