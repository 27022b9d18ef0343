package page

import (
	"bytes"
	"encoding/json"
	"net/http"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
)

const (
	// writeTimeout is how long a browser has to read each update.
	writeTimeout = 5 * time.Second
	// keepaliveEvery is the longest that a stream stays silent.
	keepaliveEvery = 15 * time.Second
)

// A viewer tracks what has been sent on one event stream.
type viewer struct {
	at      time.Time // time of the last snapshot sent
	point   int64
	event   uint64
	samples map[string]uint64 // sample versions by address
	text    bytes.Buffer
}

// events serves the event stream until the client disconnects or Run returns. It sends
// the full state first and then updates. A slow client skips intermediate snapshots.
func (p *Page) events(w http.ResponseWriter, r *http.Request) {
	select {
	case p.viewers <- struct{}{}:
		defer func() { <-p.viewers }()
	default:
		w.Header().Set("Retry-After", "5")
		http.Error(w, "dashboard: too many viewers; close a tab or try again later", http.StatusServiceUnavailable)
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("Cache-Control", "no-store")
	control := http.NewResponseController(w)
	v := viewer{samples: make(map[string]uint64)}
	v.text.WriteString("retry: 1000\n\n")
	wake := time.NewTimer(keepaliveEvery)
	defer wake.Stop()
	for {
		now, changed := p.now.Load()
		v.update(now)
		_ = control.SetWriteDeadline(time.Now().Add(writeTimeout)) // not every ResponseWriter supports deadlines
		if _, err := w.Write(v.text.Bytes()); err != nil || control.Flush() != nil {
			return
		}
		v.text.Reset()
		wake.Reset(keepaliveEvery)
		select {
		case <-changed:
		case <-wake.C:
			v.text.WriteString(": keepalive\n\n")
		case <-r.Context().Done():
			return
		case <-p.over:
			return
		}
	}
}

// update appends everything in the snapshot that has not been sent yet.
func (v *viewer) update(now *snapshot) {
	if now.state == nil || now.At.Equal(v.at) {
		return
	}
	v.at = now.At
	v.write("state", now.state)
	for _, m := range now.Members {
		if v.samples[m.Address] != m.Sample {
			v.samples[m.Address] = m.Sample
			v.encode("dots", now.dots(m.Address, m.Sample))
		}
	}
	for address := range v.samples {
		if _, there := now.Member(address); !there {
			delete(v.samples, address)
		}
	}
	if fresh := after(now.events, v.event); len(fresh) > 0 {
		v.event = fresh[len(fresh)-1].ID
		v.encode("events", fresh)
	}
	var points []survey.Point
	for _, pt := range now.points {
		if pt.At > v.point {
			points = append(points, pt)
		}
	}
	if len(points) > 0 {
		v.point = points[len(points)-1].At
		v.encode("points", points)
	}
}

func (v *viewer) encode(name string, value any) {
	if text, err := json.Marshal(value); err == nil { // only strings and finite numbers, so this cannot fail
		v.write(name, text)
	}
}

func (v *viewer) write(name string, text []byte) {
	v.text.WriteString("event: " + name + "\ndata: ")
	v.text.Write(text)
	v.text.WriteString("\n\n")
}
