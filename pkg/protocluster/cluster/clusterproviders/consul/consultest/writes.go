package consultest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// maxOperations is Consul's limit for a transaction.
const maxOperations = 128

// An operation is a part of a transaction, or a whole PUT or DELETE kv.
type operation struct {
	Verb, Key, Session, Namespace, Partition string

	Value        []byte
	Index, Flags uint64
}

func (op operation) reads() bool {
	return strings.HasPrefix(op.Verb, "get") || strings.HasPrefix(op.Verb, "check")
}

func readBody(r *http.Request) ([]byte, error) {
	body, err := io.ReadAll(r.Body)
	if err != nil || len(body) > maxBody {
		return nil, refuse(http.StatusRequestEntityTooLarge, "Request body(%d bytes) too large, max size: %d bytes.", len(body), maxBody)
	}
	return body, nil
}

// changeKey handles PUT kv and DELETE kv.
func (s *Server) changeKey(r *http.Request, key string) (any, error) {
	if err := s.may(r, "key:write", key); err != nil {
		return nil, err
	}
	op, err := parseChange(r, key)
	if err != nil {
		return nil, err
	}
	if err := s.checkSession(op); err != nil {
		return nil, refuse(http.StatusInternalServerError, "rpc error making call: %v", err)
	}
	if _, err := s.apply(op, s.index+1); err != nil {
		return false, nil //nolint:nilerr // that is how Consul reports a condition that doesn't hold
	}
	s.step()
	return true, nil
}

// parseChange returns the operation that a PUT kv or DELETE kv stands for.
func parseChange(r *http.Request, key string) (op operation, err error) {
	query := r.URL.Query()
	verbs := map[string]string{"": "set", "cas": "cas", "acquire": "lock", "release": "unlock"}
	if r.Method == http.MethodDelete {
		verbs = map[string]string{"": "delete", "cas": "delete-cas", "recurse": "delete-tree"}
	}
	op = operation{Key: key, Verb: verbs[""], Session: query.Get("acquire") + query.Get("release")}
	for flag, verb := range verbs {
		if flag != "" && query.Has(flag) {
			if op.Verb != verbs[""] {
				return op, refuse(http.StatusBadRequest, "Conflicting flags: %s", query.Encode())
			}
			op.Verb = verb
		}
	}
	if key == "" && op.Verb != "delete-tree" {
		return op, refuse(http.StatusBadRequest, "Missing key name")
	}
	for name, number := range map[string]*uint64{"cas": &op.Index, "flags": &op.Flags} {
		if *number, err = strconv.ParseUint(query.Get(name), 10, 64); err != nil && query.Has(name) {
			return op, refuse(http.StatusInternalServerError, "%v", err)
		}
	}
	op.Value, err = readBody(r)
	return op, err
}

// checkSession returns an error if op names no session although it needs one, or wants a lock for a session that has ended.
func (s *Server) checkSession(op operation) error {
	switch {
	case (op.Verb == "lock" || op.Verb == "unlock") && op.Session == "":
		return fmt.Errorf("missing session for key %q", op.Key)
	case op.Verb == "lock" && s.sessions[op.Session] == nil:
		return fmt.Errorf("invalid session %q", op.Session)
	}
	return nil
}

// checkCondition returns an error unless the condition of op holds for the stored pair.
func (s *Server) checkCondition(op operation, stored pair) error {
	exists := stored.ModifyIndex > 0
	switch verb := op.Verb; {
	case op.Key == "" && !strings.HasSuffix(verb, "-tree"):
		return fmt.Errorf("the operation %q must provide a key", verb)
	case verb == "lock" && time.Now().Before(s.delays[op.Key]):
		return fmt.Errorf("failed to lock key %q due to lock delay", op.Key)
	case verb == "lock" && stored.Session != "" && stored.Session != op.Session:
		return fmt.Errorf("failed to lock key %q, lock is already held", op.Key)
	case !exists && slices.Contains([]string{"get", "check-session", "check-index"}, verb):
		return fmt.Errorf("key %q doesn't exist", op.Key)
	case (verb == "unlock" || verb == "check-session") && op.Session != stored.Session:
		return fmt.Errorf("failed session check for key %q", op.Key)
	case (verb == "cas" || verb == "check-index" || verb == "delete-cas" && exists) && op.Index != stored.ModifyIndex:
		return fmt.Errorf("failed to set key %q, index is stale", op.Key)
	case verb == "check-not-exists" && exists:
		return fmt.Errorf("key %q exists", op.Key)
	}
	return s.checkSession(op)
}

// apply performs op as part of the change with the given index. It returns the pairs for a transaction's response.
func (s *Server) apply(op operation, index uint64) ([]pair, error) {
	stored := s.pairOf(op.Key)
	if err := s.checkCondition(op, stored); err != nil {
		return nil, err
	}
	next := stored
	next.Value, next.Flags = op.Value, op.Flags
	switch op.Verb {
	case "get", "get-or-empty":
		return []pair{stored}, nil
	case "get-tree":
		found, _ := s.find(op.Key, true)
		return found, nil
	case "delete", "delete-cas", "delete-tree":
		found, _ := s.find(op.Key, op.Verb == "delete-tree")
		for _, p := range found {
			s.remove(p.Key, index)
		}
		return nil, nil
	case "check-not-exists":
		return nil, nil
	case "check-session", "check-index":
		next = stored
	case "lock":
		if stored.Session == "" {
			next.Session, next.LockIndex = op.Session, stored.LockIndex+1
		}
	case "unlock":
		next.Session = ""
	case "set", "cas":
		next.LockIndex = 0
	default:
		return nil, fmt.Errorf("unknown KV operation %q", op.Verb)
	}
	unchanged := stored.ModifyIndex > 0 && next.Session == stored.Session && next.Flags == stored.Flags &&
		next.LockIndex == stored.LockIndex && bytes.Equal(next.Value, stored.Value)
	if !unchanged { // otherwise Consul keeps the ModifyIndex
		next = *s.put(next, index)
	}
	next.Value = nil
	return []pair{next}, nil
}

// A txnError describes an operation that has failed.
type txnError struct {
	OpIndex int
	What    string
}

// A txnResponse has the results of a transaction or, if it was rolled back, its errors.
type txnResponse struct {
	Results []struct{ KV pair }
	Errors  []txnError
}

// transact handles PUT txn.
func (s *Server) transact(r *http.Request) (any, error) {
	ops, err := parseTransaction(r)
	if err != nil {
		return nil, err
	}
	keys, tombstones := maps.Clone(s.keys), maps.Clone(s.tombstones) // apply replaces pairs, and never modifies them
	response := txnResponse{Results: []struct{ KV pair }{}}          // Consul sends an empty list, not null
	for i, op := range ops {
		if i == 0 {
			s.requests = append(s.requests,
				fmt.Sprintf("transaction: %s %s, namespace=%s, partition=%s", op.Verb, op.Key, op.Namespace, op.Partition))
		}
		right := "key:write"
		if op.reads() {
			right = "key:read"
		}
		var pairs []pair
		err := s.may(r, right, op.Key)
		if err == nil {
			pairs, err = s.apply(op, s.index+1)
		} else if strings.Contains(err.Error(), "ACL not found") {
			return nil, err
		}
		if err != nil {
			response.Errors = append(response.Errors, txnError{i, err.Error()})
		}
		for _, p := range pairs {
			response.Results = append(response.Results, struct{ KV pair }{p})
		}
	}
	if response.Errors != nil {
		s.keys, s.tombstones, response.Results = keys, tombstones, nil
	} else if slices.ContainsFunc(ops, func(op operation) bool { return !op.reads() }) {
		s.step()
	}
	return response, nil
}

func parseTransaction(r *http.Request) (ops []operation, err error) {
	body, err := readBody(r)
	if err != nil {
		return nil, err
	}
	var parts []struct{ KV *operation }
	if err := json.Unmarshal(body, &parts); err != nil {
		return nil, refuse(http.StatusBadRequest, "Failed to parse body: %v", err)
	}
	if len(parts) > maxOperations {
		return nil, refuse(http.StatusRequestEntityTooLarge, "Transaction contains too many operations (%d > %d)",
			len(parts), maxOperations)
	}
	for _, part := range parts {
		if part.KV == nil {
			return nil, unsupported("operations other than KV in a transaction")
		}
		ops = append(ops, *part.KV)
	}
	return ops, nil
}
