package kubernetes_test

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

// An object is a ConfigMap as decoded JSON.
type object = map[string]any

// A fake is an in-memory API server that supports the requests this package makes and can
// inject faults. Create it inside the bubble that uses it. The same tests run against a
// real server, which keeps the fake accurate.
type fake struct {
	mu       sync.Mutex
	version  uint64
	objects  map[string]object
	verbs    []string // the permitted verbs; nil permits all
	losing   bool     // lose the response to the next write
	requests []string
	changed  chan struct{} // closed on the next change
}

// serve starts a fake at api:80 on network.
func serve(t testing.TB, network *testkit.Network) *fake {
	t.Helper()
	f := &fake{version: 100, objects: map[string]object{}, changed: make(chan struct{})}
	listener, err := network.Host("api").Listen(t.Context(), ":80")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: f}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.Serve(listener) // returns when the server is closed
	}()
	t.Cleanup(func() {
		_ = server.Close()
		<-done
	})
	return f
}

// permit allows only the given verbs.
func (f *fake) permit(verbs ...string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.verbs = append([]string{}, verbs...)
}

// loseAnswer makes the next write take effect but return an error.
func (f *fake) loseAnswer() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.losing = true
}

// asked returns the number of requests with the given verb.
func (f *fake) asked(verb string) (n int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, r := range f.requests {
		if r == verb {
			n++
		}
	}
	return n
}

// overwrite replaces a record directly, or deletes its ConfigMap if data is nil.
func (f *fake) overwrite(name string, data []byte) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if data == nil {
		delete(f.objects, name)
		f.version++
		f.wake()
		return
	}
	f.put(name, object{"metadata": object{}, "data": object{"view": string(data)}})
}

// entries returns the keys of a ConfigMap.
func (f *fake) entries(name string) []string {
	f.mu.Lock()
	defer f.mu.Unlock()
	data, _ := f.objects[name]["data"].(object)
	return slices.Sorted(maps.Keys(data))
}

func (f *fake) wake() {
	close(f.changed)
	f.changed = make(chan struct{})
}

// put writes an object. f.mu must be held.
func (f *fake) put(name string, o object) {
	f.version++
	o["metadata"].(object)["resourceVersion"] = strconv.FormatUint(f.version, 10)
	f.objects[name] = o
	f.wake()
}

func refuse(w http.ResponseWriter, code int, reason, message string) {
	w.WriteHeader(code)
	_ = json.NewEncoder(w).Encode(object{"kind": "Status", "code": code, "reason": reason, "message": message})
}

func (f *fake) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	name, _ := strings.CutPrefix(r.URL.Path, "/api/v1/namespaces/default/configmaps")
	name = strings.TrimPrefix(name, "/")
	verb := strings.ToLower(r.Method)
	if r.URL.Query().Has("watch") {
		verb, name = "watch", strings.TrimPrefix(r.URL.Query().Get("fieldSelector"), "metadata.name=")
	}
	f.mu.Lock()
	_, there := f.objects[name]
	if verb == "patch" && !there && r.Header.Get("Content-Type") == "application/apply-patch+yaml" {
		verb = "create"
	}
	f.requests = append(f.requests, verb)
	denied := f.verbs != nil && !slices.Contains(f.verbs, verb)
	f.mu.Unlock()
	switch {
	case denied:
		refuse(w, http.StatusForbidden, "Forbidden", fmt.Sprintf("configmaps %q is forbidden: User \"x\" cannot %s resource", name, verb))
	case verb == "watch":
		f.watch(w, r, name)
	default:
		f.answer(w, r, verb, name)
	}
}

func (f *fake) answer(w http.ResponseWriter, r *http.Request, verb, name string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	o, there := f.objects[name]
	switch {
	case verb == "create":
		o = object{"metadata": object{}}
		f.put(name, o)
	case !there:
		refuse(w, http.StatusNotFound, "NotFound", fmt.Sprintf("configmaps %q not found", name))
		return
	case verb == "patch":
		var patch object
		if err := json.NewDecoder(r.Body).Decode(&patch); err != nil {
			refuse(w, http.StatusBadRequest, "BadRequest", err.Error())
			return
		}
		if r.ContentLength > 1<<20 {
			refuse(w, http.StatusUnprocessableEntity, "Invalid", "[]: Too long: may not be more than 1048576 bytes")
			return
		}
		metadata, _ := patch["metadata"].(object)
		if from := metadata["resourceVersion"]; from != nil && from != o["metadata"].(object)["resourceVersion"] {
			refuse(w, http.StatusConflict, "Conflict", "the object has been modified")
			return
		}
		before, _ := json.Marshal(o)
		o = merged(o, patch)
		if after, _ := json.Marshal(o); string(before) != string(after) { // a no-op patch keeps the version
			f.put(name, o)
		}
		if f.losing {
			f.losing = false
			panic(http.ErrAbortHandler) // makes net/http drop the connection
		}
	}
	_ = json.NewEncoder(w).Encode(o)
}

// merged returns the result of applying a JSON merge patch (RFC 7386) to o.
func merged(o, patch object) object {
	result := maps.Clone(o)
	if result == nil {
		result = object{}
	}
	for k, v := range patch {
		inner, nested := v.(object)
		switch {
		case v == nil:
			delete(result, k)
		case nested:
			before, _ := result[k].(object)
			result[k] = merged(before, inner)
		default:
			result[k] = v
		}
	}
	return result
}

func (f *fake) watch(w http.ResponseWriter, r *http.Request, name string) {
	w.WriteHeader(http.StatusOK)
	flush := http.NewResponseController(w)
	if flush.Flush() != nil {
		return
	}
	for before := any(nil); ; {
		f.mu.Lock()
		o, changed := f.objects[name], f.changed
		now := any(nil)
		if o != nil {
			now = o["metadata"].(object)["resourceVersion"]
		}
		kind := "MODIFIED"
		if o == nil {
			kind, o = "DELETED", object{"metadata": object{"resourceVersion": strconv.FormatUint(f.version, 10)}}
		}
		text, _ := json.Marshal(object{"type": kind, "object": o})
		f.mu.Unlock()
		if now != before {
			before = now
			if _, err := w.Write(append(text, '\n')); err != nil || flush.Flush() != nil {
				return
			}
			continue
		}
		select {
		case <-changed:
		case <-r.Context().Done():
			return
		}
	}
}
