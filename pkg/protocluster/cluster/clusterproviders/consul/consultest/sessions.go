package consultest

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"time"
)

const (
	nodeName  = "fake"
	leastTTL  = 10 * time.Second
	ttlFactor = 2 // Consul waits this multiple of the requested TTL
)

type session struct {
	ID, Name, Behavior string
	TTL, LockDelay     time.Duration
	expiry             *time.Timer
}

// A sessionEntry is a session in Consul's JSON format.
type sessionEntry struct{ ID, Name, Behavior, TTL string }

func (x *session) entry() sessionEntry {
	return sessionEntry{ID: x.ID, Name: x.Name, Behavior: x.Behavior, TTL: x.TTL.String()}
}

// DropSessions invalidates all sessions and their locks, as Consul does when it declares
// the agent's machine dead.
func (s *Server) DropSessions() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.sessions {
		s.invalidate(x)
	}
}

// LockDelays returns the lock delay of each live session.
func (s *Server) LockDelays() []time.Duration {
	s.mu.Lock()
	defer s.mu.Unlock()
	var delays []time.Duration
	for _, x := range s.sessions {
		delays = append(delays, x.LockDelay)
	}
	return delays
}

func (s *Server) createSession(r *http.Request) (any, error) {
	if err := s.may(r, "session:write", nodeName); err != nil {
		return nil, err
	}
	var asked struct {
		Name, Behavior, TTL, LockDelay string
		NodeChecks                     *[]string
	}
	if err := json.NewDecoder(r.Body).Decode(&asked); err != nil {
		return nil, refuse(http.StatusBadRequest, "Request decode failed: %v", err)
	}
	if asked.NodeChecks == nil || len(*asked.NodeChecks) > 0 {
		return nil, refuse(http.StatusInternalServerError, "the fake does not support node checks; disable the default serfHealth check")
	}
	x := &session{Name: asked.Name, Behavior: asked.Behavior, LockDelay: 15 * time.Second}
	var err error
	if x.TTL, err = time.ParseDuration(asked.TTL); err != nil || x.TTL < leastTTL {
		return nil, refuse(http.StatusInternalServerError, "Invalid Session TTL '%v', must be between [10s=24h0m0s]", asked.TTL)
	}
	if d, err := time.ParseDuration(asked.LockDelay); err == nil && d > 0 {
		x.LockDelay = d
	}
	x.ID = fmt.Sprintf("00000000-0000-0000-0000-%012d", s.step())
	x.expiry = time.AfterFunc(ttlFactor*x.TTL, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if s.sessions[x.ID] == x {
			s.invalidate(x)
		}
	})
	s.sessions[x.ID] = x
	return map[string]string{"ID": x.ID}, nil
}

func (s *Server) renewSession(r *http.Request, id string) (any, error) {
	if err := s.may(r, "session:write", nodeName); err != nil {
		return nil, err
	}
	x := s.sessions[id]
	if x == nil {
		return nil, refuse(http.StatusNotFound, "Session id '%s' not found", id)
	}
	x.expiry.Reset(ttlFactor * x.TTL)
	return []sessionEntry{x.entry()}, nil
}

// listSessions handles GET session/list. It never blocks.
func (s *Server) listSessions(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	defer s.mu.Unlock()
	entries := []sessionEntry{}
	if s.may(r, "session:read", nodeName) == nil { // Consul filters a listing instead of rejecting it
		for _, id := range slices.Sorted(maps.Keys(s.sessions)) {
			entries = append(entries, s.sessions[id].entry())
		}
	}
	setIndex(w, s.index)
	reply(w, http.StatusOK, entries)
}

func (s *Server) destroySession(r *http.Request, id string) (any, error) {
	if err := s.may(r, "session:write", nodeName); err != nil {
		return nil, err
	}
	if x := s.sessions[id]; x != nil {
		s.invalidate(x)
	}
	return true, nil
}

// invalidate ends a session, and deletes or releases its keys according to its behavior.
func (s *Server) invalidate(x *session) {
	x.expiry.Stop()
	delete(s.sessions, x.ID)
	for key, p := range s.keys {
		if p.Session != x.ID {
			continue
		}
		s.delays[key] = time.Now().Add(x.LockDelay)
		if x.Behavior == "delete" {
			s.remove(key)
		} else {
			p.Session, p.ModifyIndex = "", s.step()
		}
	}
}
