package room

import (
	"crypto/subtle"
	"encoding/json"
	"errors"
	"net/http"
)

// header is the response header that identifies a server as a room.
const header = "Workshop-Room"

// Status codes for rejected records.
const (
	statusWrongCode       = http.StatusForbidden
	statusUnknownExercise = http.StatusUnprocessableEntity // the room's course has no such exercise
	statusBusy            = http.StatusTooManyRequests
	statusFull            = http.StatusServiceUnavailable
)

// hello responds to a learner's reachability check.
func (r *Room) hello(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }

// receive handles a record from a learner.
func (r *Room) receive(w http.ResponseWriter, q *http.Request) {
	var record Record
	if err := json.NewDecoder(http.MaxBytesReader(w, q.Body, maxRecordSize)).Decode(&record); err != nil || !record.valid() {
		http.Error(w, "invalid learner record", http.StatusBadRequest)
		return
	}
	if status := r.admit(record, q); status != http.StatusOK {
		w.WriteHeader(status)
		return
	}
	answer, err := r.note(record)
	if errors.Is(err, errFull) {
		w.WriteHeader(statusFull)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(answer) // fails only if the learner has disconnected
}

// admit returns the HTTP status for a record. An unknown learner is charged for a wrong
// join code before the code is checked, and refunded if it is correct.
func (r *Room) admit(record Record, q *http.Request) (status int) {
	from, now, cost := machine(q.RemoteAddr), r.now(), 1
	r.mu.Lock()
	if r.learners[record.ID] == nil {
		cost = wrong
	}
	r.mu.Unlock()
	if !r.callers.spend(from, cost, now) {
		return statusBusy
	}
	if subtle.ConstantTimeCompare([]byte(normalizeCode(record.Word)), []byte(r.word)) != 1 {
		return statusWrongCode
	}
	r.callers.spend(from, 1-cost, now)
	if _, known := r.mistakes[record.Exercise]; !known && record.Exercise != "" {
		return statusUnknownExercise
	}
	return http.StatusOK
}

func (r *Room) note(record Record) (Reply, error) {
	record.Mistake = r.mistakes.known(record.Exercise, record.Mistake)
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changed = true
	reply, err := r.learners.receive(record, r.now())
	reply.Agenda = r.agenda
	return reply, err
}
