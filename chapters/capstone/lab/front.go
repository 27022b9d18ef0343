package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"math/rand/v2"
	"net/http"
	"net/http/httputil"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/encoding/protojson"
	"google.golang.org/protobuf/proto"
)

// A front is the load balancer through which the browser and the crowd reach the members.
type front struct {
	url   string
	began time.Time

	mu     sync.Mutex
	status labStatus
}

// labStatus is what the page shows next to the seat map.
type labStatus struct {
	Members [members]string // the address of each member's API, or "" while it is down
	Log     []string
	Verdict string
	Failed  bool
}

func (f *front) update(change func(*labStatus)) labStatus {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(&f.status)
	return f.status
}

func (f *front) logf(format string, args ...any) {
	line := fmt.Sprintf("%3.0fs  %s", time.Since(f.began).Seconds(), fmt.Sprintf(format, args...))
	f.update(func(s *labStatus) { s.Log = append(s.Log, line) })
	fmt.Println(line)
}

func (f *front) handler() http.Handler {
	current := func() labStatus { return f.update(func(*labStatus) {}) }
	mux := http.NewServeMux()
	mux.HandleFunc("GET /lab", func(w http.ResponseWriter, _ *http.Request) { _ = json.NewEncoder(w).Encode(current()) })
	mux.Handle("/", &httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		all := current().Members
		if up := slices.DeleteFunc(all[:], func(address string) bool { return address == "" }); len(up) > 0 {
			r.Out.URL.Scheme, r.Out.URL.Host = "http", up[rand.IntN(len(up))]
		}
	}})
	return mux
}

// call implements crowd.Call with the same requests that curl would send.
func (f *front) call(ctx context.Context, method, identity, key string, request, reply proto.Message) error {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, f.url+"/"+method, strings.NewReader(protojson.Format(request)))
	if err != nil {
		return err
	}
	r.Header = http.Header{"Content-Type": {"application/json"}, "Grain-Identity": {identity}, "Idempotency-Key": {key}}
	response, body, err := send(r)
	if err != nil {
		return err
	}
	if response.StatusCode == http.StatusOK {
		return protojson.Unmarshal(body, reply)
	}
	var failure struct{ Code, Message string }
	if json.Unmarshal(body, &failure) == nil && failure.Code == "failed_precondition" && response.Header.Get("Grain-Outcome") == "" {
		return status.Error(codes.FailedPrecondition, failure.Message) // the grain's own answer
	}
	if failure.Code == "unknown" && method == "boxoffice.Show/Buy" {
		return fmt.Errorf("%w: %s", errBuyUnknown, failure.Message)
	}
	return fmt.Errorf("%s: %s %s", method, response.Status, bytes.TrimSpace(body))
}

// errBuyUnknown reports a call of Buy whose outcome is unknown. If a kill interrupts a Buy that waits
// for its payment, no retry gets a reply, and only the audit can tell whether the purchase completed.
var errBuyUnknown = errors.New("the outcome of Buy is unknown")

func getJSON(ctx context.Context, address string, v any) error {
	body, err := get(ctx, address)
	if err != nil {
		return err
	}
	return json.Unmarshal(body, v)
}

func get(ctx context.Context, address string) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+address, nil)
	if err != nil {
		return nil, err
	}
	_, body, err := send(r)
	return body, err
}

func send(r *http.Request) (*http.Response, []byte, error) {
	response, err := (&http.Client{Timeout: 10 * time.Second}).Do(r)
	if err != nil {
		return nil, nil, err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return response, body, err
}
