package consultest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxBody is Consul's default size limit for a value or a transaction.
const maxBody = 512 << 10

// A pair is a key-value entry in Consul's JSON format.
type pair struct {
	LockIndex   uint64
	Key         string
	Flags       uint64
	Value       []byte // null if empty
	Session     string `json:",omitempty"`
	CreateIndex uint64
	ModifyIndex uint64
}

// Value returns the value of key, or nil if the key does not exist.
func (s *Server) Value(key string) []byte {
	s.mu.Lock()
	defer s.mu.Unlock()
	if p := s.keys[key]; p != nil {
		return append([]byte{}, p.Value...)
	}
	return nil
}

// SetValue writes a key directly, as an operator might. A nil value deletes the key.
func (s *Server) SetValue(key string, value []byte) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if value == nil {
		s.remove(key)
		return
	}
	s.write(key, value)
}

// Snapshot saves the current keys and their indexes, and returns a function that restores
// them. As with a real Consul snapshot, restoring ends blocking queries, and later
// changes get higher indexes.
func (s *Server) Snapshot() (restore func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	saved := map[string]pair{}
	for key, p := range s.keys {
		saved[key] = *p
	}
	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		clear(s.keys)
		clear(s.tombstones)
		for key, p := range saved {
			s.keys[key] = &p
		}
		s.step()
	}
}

func (s *Server) write(key string, value []byte) *pair {
	p := s.keys[key]
	if p == nil {
		p = &pair{Key: key, CreateIndex: s.index + 1}
		s.keys[key] = p
	}
	p.Value = slices.Clone(value)
	if len(value) == 0 {
		p.Value = nil
	}
	p.ModifyIndex = s.step()
	return p
}

func (s *Server) remove(key string) {
	if s.keys[key] != nil {
		delete(s.keys, key)
		s.tombstones[key] = s.step()
	}
}

// list handles GET kv. If the request has an index, it is a blocking query.
func (s *Server) list(w http.ResponseWriter, r *http.Request, key string) {
	query := r.URL.Query()
	since, _ := strconv.ParseUint(query.Get("index"), 10, 64)
	wait, err := time.ParseDuration(query.Get("wait"))
	if err != nil {
		wait = 5 * time.Minute
	}
	enough := time.NewTimer(wait + wait/32)
	defer enough.Stop()
	for over := false; ; {
		s.mu.Lock()
		found, index := s.find(key, query.Has("recurse"))
		refusal := s.may(r, "key:read", key)
		changed := s.changed
		s.mu.Unlock()
		if query.Has("recurse") && refusal != nil && !strings.Contains(refusal.Error(), "ACL not found") {
			found, refusal = nil, nil // Consul filters a listing instead of rejecting it
		}
		if refusal != nil {
			http.Error(w, refusal.Error(), http.StatusForbidden)
			return
		}
		if index > since || over {
			setIndex(w, index)
			switch {
			case len(found) == 0:
				w.WriteHeader(http.StatusNotFound)
			case query.Has("raw") && !query.Has("recurse"):
				w.Header().Set("Content-Type", "text/plain")
				_, _ = w.Write(found[0].Value)
			default:
				reply(w, http.StatusOK, found)
			}
			return
		}
		select {
		case <-changed:
		case <-enough.C:
			over = true
		case <-r.Context().Done():
			return
		}
	}
}

// find returns copies of the matching pairs and the index of their last change.
func (s *Server) find(key string, recurse bool) (found []pair, index uint64) {
	is := func(k string) bool { return k == key || recurse && strings.HasPrefix(k, key) }
	for k, p := range s.keys {
		if is(k) {
			found = append(found, *p)
			index = max(index, p.ModifyIndex)
		}
	}
	for k, grave := range s.tombstones {
		if is(k) {
			index = max(index, grave)
		}
	}
	if index == 0 { // for keys that never existed, Consul returns the global index
		index = s.index
	}
	slices.SortFunc(found, func(a, b pair) int { return strings.Compare(a.Key, b.Key) })
	return found, index
}

// putKey handles PUT kv, with or without cas or acquire.
func (s *Server) putKey(r *http.Request, key string) (any, error) {
	if err := s.may(r, "key:write", key); err != nil {
		return nil, err
	}
	body, err := io.ReadAll(r.Body)
	if err != nil || len(body) > maxBody {
		return nil, refuse(http.StatusRequestEntityTooLarge, "Request body(%d bytes) too large, max size: %d bytes.", len(body), maxBody)
	}
	if r.URL.Query().Has("cas") {
		index, err := strconv.ParseUint(r.URL.Query().Get("cas"), 10, 64)
		if err != nil {
			return nil, refuse(http.StatusBadRequest, "%v", err)
		}
		if index != s.version(key) {
			return false, nil
		}
	}
	id := r.URL.Query().Get("acquire")
	if id == "" {
		s.write(key, body)
		return true, nil
	}
	return s.acquire(key, body, id)
}

// version returns the index that a compare-and-swap of key must name.
func (s *Server) version(key string) uint64 {
	if p := s.keys[key]; p != nil {
		return p.ModifyIndex
	}
	return 0
}

// acquire locks and writes a key, unless another session holds it.
func (s *Server) acquire(key string, body []byte, id string) (any, error) {
	x := s.sessions[id]
	if x == nil {
		return nil, refuse(http.StatusInternalServerError, "rpc error making call: invalid session %q", id)
	}
	p := s.keys[key]
	switch {
	case p != nil && p.Session == id && string(p.Value) == string(body):
		return true, nil // no change
	case p != nil && p.Session != "" && p.Session != id, time.Now().Before(s.delays[key]):
		return false, nil
	}
	p = s.write(key, body)
	p.Session = id
	p.LockIndex++
	return true, nil
}

// A conflict is the error message of a transaction that was rolled back.
type conflict string

// transact handles PUT txn. It supports a single cas, a single lock, or a get followed by
// a check-session of the same key.
func (s *Server) transact(r *http.Request) (any, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil || len(body) > maxBody {
		return nil, refuse(http.StatusRequestEntityTooLarge, "Request body(%d bytes) too large, max size: %d bytes.", len(body), maxBody)
	}
	var ops []struct {
		KV struct {
			Verb, Key, Session, Namespace, Partition string

			Value []byte
			Index uint64
		}
	}
	err = json.Unmarshal(body, &ops)
	gets := err == nil && len(ops) == 2 && ops[0].KV.Verb == "get" && ops[1].KV.Verb == "check-session" && ops[0].KV.Key == ops[1].KV.Key
	if !gets && (err != nil || len(ops) != 1 || ops[0].KV.Verb != "cas" && ops[0].KV.Verb != "lock") {
		return nil, refuse(http.StatusBadRequest, "the fake does not support this transaction: %v", err)
	}
	op, right := ops[0].KV, "key:write"
	if gets {
		right = "key:read"
	}
	s.requests = append(s.requests,
		fmt.Sprintf("transaction: %s %s, namespace=%s, partition=%s", op.Verb, op.Key, op.Namespace, op.Partition))
	if err := s.may(r, right, op.Key); err != nil {
		if strings.Contains(err.Error(), "ACL not found") {
			return nil, err
		}
		return conflict(err.Error()), nil
	}
	if gets {
		p := s.keys[op.Key]
		if p == nil {
			return conflict(fmt.Sprintf("key %q doesn't exist", op.Key)), nil
		}
		kv := map[string]any{"KV": *p}
		return map[string]any{"Results": []any{kv, kv}, "Errors": nil}, nil
	}
	if op.Verb == "lock" {
		got, err := s.acquire(op.Key, op.Value, op.Session)
		if err != nil {
			return conflict(err.Error()), nil //nolint:nilerr // a transaction reports errors in its response
		}
		if got != true {
			return conflict(fmt.Sprintf("failed to lock key %q, lock is already held", op.Key)), nil
		}
		return done(*s.keys[op.Key]), nil
	}
	if op.Index != s.version(op.Key) {
		return conflict(fmt.Sprintf("failed to set key %q, index is stale", op.Key)), nil
	}
	return done(*s.write(op.Key, op.Value)), nil
}

// done returns the response to a transaction that wrote p.
func done(p pair) any {
	p.Value = nil
	return map[string]any{"Results": []any{map[string]any{"KV": p}}, "Errors": nil}
}
