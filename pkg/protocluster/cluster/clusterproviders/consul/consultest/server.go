package consultest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"
)

// A Server is a fake Consul agent that implements [http.Handler]. It supports the
// requests that package consul and the workshop's wallet lab make, responds as Consul 1.19
// does, and can inject faults.
//
// A Server keeps its data in memory and starts no goroutines. Create it inside the
// synctest bubble that uses it. Its methods are safe for concurrent use and take effect
// before they return.
type Server struct {
	mu          sync.Mutex
	index       uint64 // index of the last change
	keys        map[string]*pair
	tombstones  map[string]uint64    // index at which each key was deleted
	delays      map[string]time.Time // end of each key's lock delay
	sessions    map[string]*session
	services    map[string]*service
	rights      map[string][]string // by token; nil if ACLs are disabled
	failing     int                 // number of upcoming requests to fail
	strictNames bool                // reject unusual key names
	requests    []string
	changed     chan struct{} // closed on the next change
}

// NewServer returns an empty Server.
func NewServer() *Server {
	s := &Server{changed: make(chan struct{})}
	s.Reset()
	return s
}

// Reset discards all data and restarts the index, as restarting an agent in development
// mode does.
func (s *Server) Reset() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, x := range s.sessions {
		x.expiry.Stop()
	}
	s.index = 1
	s.keys, s.tombstones, s.delays = map[string]*pair{}, map[string]uint64{}, map[string]time.Time{}
	s.sessions, s.services = map[string]*session{}, map[string]*service{}
	s.wake()
}

// FailNext makes the given number of upcoming requests fail without effect.
func (s *Server) FailNext(requests int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.failing = requests
}

// RefuseNames makes the server reject unusual key names in request paths, as Consul
// 1.21.5 does.
func (s *Server) RefuseNames() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.strictNames = true
}

// badName matches the parts of a key name that Consul 1.21.5 rejects.
var badName = regexp.MustCompile(`[^a-zA-Z0-9,_./\-?&=]|\.\.`)

// Permit sets a token's permissions, chosen from "key:read", "key:write", "session:write"
// and "service:write". After the first call, the server denies anything that is not
// permitted.
func (s *Server) Permit(token string, rights ...string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.rights == nil {
		s.rights = map[string][]string{"": nil}
	}
	s.rights[token] = rights
}

// Requests returns the logged requests that contain all the given words. Each entry has
// the method, path and query. A transaction has an additional entry with its verb, key,
// namespace and partition.
func (s *Server) Requests(words ...string) []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var found []string
	for _, r := range s.requests {
		if !slices.ContainsFunc(words, func(w string) bool { return !strings.Contains(r, w) }) {
			found = append(found, r)
		}
	}
	return found
}

// ServeHTTP implements [http.Handler].
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.requests = append(s.requests, r.Method+" "+r.URL.RequestURI())
	fails := s.failing > 0
	if fails {
		s.failing--
	}
	strictNames := s.strictNames
	s.mu.Unlock()
	path, ok := strings.CutPrefix(r.URL.Path, "/v1/")
	switch {
	case strictNames && strings.HasPrefix(path, "kv/") && badName.MatchString(path):
		http.Error(w, `invalid key name, keys should respect the "^[a-zA-Z0-9,_./\\-?&=]+$" format`, http.StatusInternalServerError)
	case fails:
		http.Error(w, "rpc error making call: No cluster leader", http.StatusInternalServerError)
	case !ok:
		http.NotFound(w, r)
	case strings.HasPrefix(path, "kv/") && r.Method == http.MethodGet:
		s.list(w, r, strings.TrimPrefix(path, "kv/"))
	case path == "session/list" && r.Method == http.MethodGet:
		s.listSessions(w, r)
	case r.Method == http.MethodPut:
		s.put(w, r, path)
	default:
		http.NotFound(w, r)
	}
}

// refused is an error response.
type refused struct {
	status int
	text   string
}

func (e *refused) Error() string { return e.text }

func refuse(status int, format string, args ...any) error {
	return &refused{status, fmt.Sprintf(format, args...)}
}

// put handles all PUT requests.
func (s *Server) put(w http.ResponseWriter, r *http.Request, path string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	var answer any
	var err error
	switch head, id := split(path); head {
	case "kv":
		answer, err = s.putKey(r, id)
	case "txn":
		answer, err = s.transact(r)
	case "session/create":
		answer, err = s.createSession(r)
	case "session/renew":
		answer, err = s.renewSession(r, id)
	case "session/destroy":
		answer, err = s.destroySession(r, id)
	case "agent/service/register":
		err = s.register(r)
	case "agent/service/deregister":
		err = s.deregister(r, id)
	case "agent/check/update":
		err = s.updateCheck(r, id)
	default:
		err = refuse(http.StatusNotFound, "Invalid URL path: not a recognized HTTP API endpoint")
	}
	status := http.StatusOK
	if refusal, ok := err.(*refused); ok { //nolint:errorlint // never wrapped
		http.Error(w, refusal.text, refusal.status)
		return
	}
	if conflict, ok := answer.(conflict); ok {
		errs := []any{map[string]any{"OpIndex": 0, "What": string(conflict)}}
		status, answer = http.StatusConflict, map[string]any{"Results": nil, "Errors": errs}
	}
	reply(w, status, answer)
}

// split splits path into an endpoint and an ID.
func split(path string) (head, id string) {
	for _, head := range []string{"kv", "session/renew", "session/destroy", "agent/service/deregister", "agent/check/update"} {
		if id, ok := strings.CutPrefix(path, head+"/"); ok {
			return head, id
		}
	}
	return path, ""
}

// setIndex sets the headers of a query's response.
func setIndex(w http.ResponseWriter, index uint64) {
	w.Header().Set("X-Consul-Index", fmt.Sprint(index))
	w.Header().Set("X-Consul-KnownLeader", "true")
	w.Header().Set("X-Consul-LastContact", "0")
}

func reply(w http.ResponseWriter, status int, answer any) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	if answer != nil {
		_ = json.NewEncoder(w).Encode(answer)
	}
}

// may checks that the request's token has a permission. s.mu must be held.
func (s *Server) may(r *http.Request, right, what string) error {
	if s.rights == nil {
		return nil
	}
	rights, known := s.rights[r.Header.Get("X-Consul-Token")]
	switch write, read := strings.CutSuffix(right, ":read"); {
	case !known:
		return refuse(http.StatusForbidden, "ACL not found")
	case slices.Contains(rights, right), read && slices.Contains(rights, write+":write"):
		return nil
	}
	return refuse(http.StatusForbidden, "Permission denied: token with AccessorID '0-2' lacks permission '%s' on %q", right, what)
}

// step advances the index. s.mu must be held.
func (s *Server) step() uint64 {
	s.index++
	s.wake()
	return s.index
}

func (s *Server) wake() {
	close(s.changed)
	s.changed = make(chan struct{})
}
