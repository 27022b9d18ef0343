package plain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"sync"
	"time"
)

// keepaliveEvery is the interval of the gateway's heartbeats.
const keepaliveEvery = 5 * time.Second

// rooms sends lines to viewers as server-sent events. It encodes each line once.
type rooms struct {
	mu      sync.Mutex
	lines   map[string]int
	viewers map[string]map[chan []byte]bool
}

type line struct {
	Number int    `json:"number"`
	Text   string `json:"text"`
}

func (l line) event() []byte {
	data, _ := json.Marshal(l) //nolint:errchkjson // it has only a number and a string
	return fmt.Appendf(nil, "data: %s\n\n", data)
}

// ServeRooms serves the methods of shop.Room until ctx is done. It calls ready with its address.
func ServeRooms(ctx context.Context, ready func(address string)) error {
	r, mux := &rooms{lines: map[string]int{}, viewers: map[string]map[chan []byte]bool{}}, http.NewServeMux()
	mux.HandleFunc("POST /shop.Room/Say", r.say)
	mux.HandleFunc("POST /shop.Room/Watch", r.watch)
	l, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	server := &http.Server{Handler: mux, ReadHeaderTimeout: 10 * time.Second}
	defer context.AfterFunc(ctx, func() { _ = server.Close() })()
	ready(l.Addr().String())
	if err := server.Serve(l); !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

func (r *rooms) say(w http.ResponseWriter, request *http.Request) {
	var l line
	if err := json.NewDecoder(request.Body).Decode(&l); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	name := request.Header.Get("Grain-Identity")
	r.mu.Lock()
	defer r.mu.Unlock()
	r.lines[name]++
	l.Number = r.lines[name]
	event := l.event()
	for events := range r.viewers[name] {
		select {
		case events <- event:
		default: // the viewer notices the gap
		}
	}
}

func (r *rooms) watch(w http.ResponseWriter, request *http.Request) {
	if err := json.NewDecoder(request.Body).Decode(&struct{}{}); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	name, events := request.Header.Get("Grain-Identity"), make(chan []byte, 16)
	r.mu.Lock()
	if r.viewers[name] == nil {
		r.viewers[name] = map[chan []byte]bool{}
	}
	r.viewers[name][events] = true
	event := line{Number: r.lines[name]}.event()
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		delete(r.viewers[name], events)
	}()
	w.Header().Set("Content-Type", "text/event-stream")
	keepalive, control := time.NewTicker(keepaliveEvery), http.NewResponseController(w)
	defer keepalive.Stop()
	for {
		if _, err := w.Write(event); err != nil || control.Flush() != nil {
			return
		}
		select {
		case event = <-events:
		case <-keepalive.C:
			event = []byte(":\n\n")
		case <-request.Context().Done():
			return
		}
	}
}
