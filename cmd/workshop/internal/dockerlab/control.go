package dockerlab

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// tokenHeader carries the token that authorizes requests to the control server.
//
// The control server runs outside Docker, so that no container needs access to Docker. It
// proxies the client's dashboard and adds these routes:
//
//	GET  lab/actions  lists the available actions and returns the token
//	POST lab/actions  performs {"id":"kill","target":"member-1"}; needs the token
//	GET  lab/ready    reports that the server is up; needs the token
//	POST lab/stop     stops the server; needs the token
//
// The same-origin policy keeps other sites from reading the token, and checking the Host
// header prevents DNS rebinding.

const tokenHeader = "X-Lab-Token"

// offer is an action that the dashboard shows as a button.
type offer struct {
	ID      Verb     `json:"id"`
	Label   string   `json:"label"`
	Help    string   `json:"help"`
	Targets []string `json:"targets"`
}

// control is the control server's HTTP handler.
type control struct {
	project *project
	files   store
	do      func(ctx context.Context, verb Verb, who, with string) error // applies a fault or repair
	state   *state
	page    http.Handler
	stop    context.CancelFunc
}

// Serve runs the lab's control server until ctx is done or [Lab.Down] stops it.
func (l *Lab) Serve(ctx context.Context) error {
	s, err := l.saved()
	if err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", s.Port))
	if err != nil {
		return err
	}
	page := l.dashboardProxy(s.ClientPort)
	handler := &control{project: l.project, files: l.files, do: l.Do, state: s, page: page, stop: cancel}
	server := &http.Server{Handler: handler, ReadHeaderTimeout: 5 * time.Second}
	ended := make(chan error, 1)
	go func() { ended <- server.Serve(listener) }()
	<-ctx.Done()
	grace, done := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
	defer done()
	if server.Shutdown(grace) != nil { // event streams never end on their own
		_ = server.Close()
	}
	if err := <-ended; !errors.Is(err, http.ErrServerClosed) {
		return err
	}
	return nil
}

// dashboardProxy returns a proxy for the client's dashboard on the given local port.
func (l *Lab) dashboardProxy(port int) http.Handler {
	target := &url.URL{Scheme: "http", Host: fmt.Sprintf("127.0.0.1:%d", port)}
	return &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) {
			r.SetURL(target)
			r.Out.Host = r.In.Host // the dashboard checks Host too
		},
		ErrorHandler: func(w http.ResponseWriter, _ *http.Request, err error) {
			text := fmt.Sprintf("The client is not responding. Run %q to see what is running. %v", l.Command("status"), err)
			http.Error(w, text, http.StatusBadGateway)
		},
		FlushInterval: -1, // do not buffer the event stream
	}
}

// ServeHTTP implements [http.Handler].
func (c *control) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if !c.validHost(r.Host) {
		http.Error(w, fmt.Sprintf("the lab is at http://127.0.0.1:%d", c.state.Port), http.StatusForbidden)
		return
	}
	switch r.URL.Path {
	case "/lab/actions":
		c.actions(w, r)
	case "/lab/ready", "/lab/stop":
		stop := r.URL.Path == "/lab/stop"
		if stop && r.Method != http.MethodPost || !c.authorized(r) {
			reply(w, http.StatusForbidden, "error", "missing or invalid lab token")
			return
		}
		reply(w, http.StatusOK, "message", "this is the lab's control server")
		if stop {
			c.stop()
		}
	default:
		c.page.ServeHTTP(w, r)
	}
}

// validHost reports whether host is a loopback name for this server.
func (c *control) validHost(host string) bool {
	name, port, err := net.SplitHostPort(host)
	return err == nil && port == fmt.Sprint(c.state.Port) && (name == "127.0.0.1" || name == "localhost" || name == "::1")
}

// authorized reports whether r carries the token and is not a cross-origin request.
func (c *control) authorized(r *http.Request) bool {
	if subtle.ConstantTimeCompare([]byte(r.Header.Get(tokenHeader)), []byte(c.state.Token)) != 1 {
		return false
	}
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" {
		return false
	}
	origin := r.Header.Get("Origin")
	return origin == "" || origin == "http://"+r.Host
}

func reply(w http.ResponseWriter, status int, key, text string) {
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(map[string]string{key: text}) // fails only if the client has disconnected
}

func (c *control) actions(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Cache-Control", "no-store")
	switch r.Method {
	case http.MethodGet:
		offers, err := c.project.offers(r.Context())
		if err != nil {
			reply(w, http.StatusServiceUnavailable, "error", err.Error())
			return
		}
		done, err := c.files.pastActions(c.state.Since)
		if err != nil {
			reply(w, http.StatusServiceUnavailable, "error", err.Error())
			return
		}
		w.Header().Set("Content-Type", "application/json")
		// fails only if the client has disconnected
		_ = json.NewEncoder(w).Encode(map[string]any{"token": c.state.Token, "actions": offers, "done": done})
	case http.MethodPost:
		c.act(w, r)
	default:
		w.Header().Set("Allow", "GET, POST")
		reply(w, http.StatusMethodNotAllowed, "error", "use GET to list actions or POST to perform one")
	}
}

// act performs the action requested by a dashboard button.
func (c *control) act(w http.ResponseWriter, r *http.Request) {
	if !c.authorized(r) {
		reply(w, http.StatusForbidden, "error", "missing or invalid lab token; reload the page")
		return
	}
	var order struct {
		ID     Verb   `json:"id"`
		Target string `json:"target"`
	}
	if err := json.NewDecoder(http.MaxBytesReader(w, r.Body, 4096)).Decode(&order); err != nil {
		reply(w, http.StatusBadRequest, "error", `expected JSON such as {"id":"kill","target":"member-1"}`)
		return
	}
	who, with, _ := strings.Cut(order.Target, separator)
	// closing the page must not cancel the action
	ctx, cancel := context.WithTimeout(context.WithoutCancel(r.Context()), restartTimeout+time.Minute)
	defer cancel()
	if err := c.do(ctx, order.ID, who, with); err != nil {
		reply(w, http.StatusConflict, "error", err.Error())
		return
	}
	reply(w, http.StatusOK, "message", fmt.Sprintf("%s: done", strings.TrimSpace(fmt.Sprint(order.ID, " ", order.Target))))
}

// pastAction is a past action, from a button or a command, as the dashboard lists it.
type pastAction struct {
	ID   string `json:"id"`
	Ago  int64  `json:"ago"` // in milliseconds; relative because the browser's clock may differ
	Text string `json:"text"`
}

// pastActions returns the actions taken since the given time, oldest first.
func (st store) pastActions(since time.Time) ([]pastAction, error) {
	actions, err := st.actions()
	done := []pastAction{}
	for _, a := range actionsSince(actions, since) {
		text := fmt.Sprintf("in the lab: %s %s", a.Verb, a.Who)
		if a.With != "" {
			text += separator + a.With
		}
		done = append(done, pastAction{ID: a.At.Format(time.RFC3339Nano), Ago: time.Since(a.At).Milliseconds(), Text: text})
	}
	return done, err
}

// separator separates the two sides of a partition in an action's target.
const separator = " from "

// offers returns the actions that are possible in the lab's current state.
func (p *project) offers(ctx context.Context) ([]offer, error) {
	all, err := p.containers(ctx)
	if err != nil {
		return nil, err
	}
	cuts, err := p.cuts(ctx, all)
	if err != nil {
		return nil, err
	}
	by := make(map[Verb][]string)
	for i, name := range append(slices.Clone(Members), database) {
		switch all[name].State {
		case "running":
			for _, verb := range []Verb{Kill, Pause, Restart} {
				by[verb] = append(by[verb], name)
			}
			if name == database {
				continue
			}
			for _, other := range append([]string{"consul"}, Members[i+1:]...) {
				by[Partition] = append(by[Partition], name+separator+other)
			}
		case "paused":
			by[Resume] = append(by[Resume], name)
		case "exited":
			by[Restart] = append(by[Restart], name)
		}
	}
	for _, cut := range cuts {
		pair := strings.Join(cut[:], separator)
		by[Heal] = append(by[Heal], pair)
		by[Partition] = slices.DeleteFunc(by[Partition], func(p string) bool { return p == pair })
	}
	var offers []offer
	for _, o := range []offer{
		{ID: Kill, Label: "Kill", Help: "kills the process immediately, like kill -9"},
		{ID: Pause, Label: "Pause", Help: "freezes the process without its knowledge, like SIGSTOP"},
		{ID: Resume, Label: "Resume", Help: "resumes the paused process"},
		{ID: Partition, Label: "Cut", Help: "partitions the network between these two only"},
		{ID: Heal, Label: "Heal", Help: "restores the network connection"},
		{ID: Restart, Label: "Restart", Help: "shuts the process down gracefully and starts it again"},
	} {
		if o.Targets = by[o.ID]; len(o.Targets) > 0 {
			offers = append(offers, o)
		}
	}
	return offers, nil
}

// startControl starts the control server as a detached process and waits until it
// responds.
func (l *Lab) startControl(ctx context.Context, s *state) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	log, err := os.Create(l.files.path("control.log"))
	if err != nil {
		return err
	}
	defer log.Close()
	command := exec.Command(program, "lab", "serve", "-project", l.project.name) //nolint:noctx // stopped by Down
	command.Dir, command.Stdout, command.Stderr = l.root, log, log
	detach(command)
	if err := command.Start(); err != nil {
		return fmt.Errorf("failed to start the control server: %w", err)
	}
	defer func() { _ = command.Process.Release() }() // the process outlives this one
	ctx, cancel := context.WithTimeout(ctx, 20*time.Second)
	defer cancel()
	for s.callControl(ctx, http.MethodGet, "/lab/ready") != nil {
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			text, _ := os.ReadFile(l.files.path("control.log")) // best effort
			return fmt.Errorf("the control server is not responding: %s; %s",
				lastLine(string(text), "no log output"), l.advice.startOver())
		}
	}
	return nil
}

// stopControl stops the lab's control server, if it is running.
func (l *Lab) stopControl(ctx context.Context) error {
	s, err := l.files.loadState()
	if err != nil {
		return nil // no state means no control server
	}
	if err := s.callControl(ctx, http.MethodPost, "/lab/stop"); err != nil {
		return nil // already stopped, or another program has the port
	}
	deadline, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	for available(deadline, s.Port) != nil {
		select {
		case <-deadline.Done():
			return fmt.Errorf("the control server on port %d did not stop; stop it manually", s.Port)
		case <-time.After(20 * time.Millisecond):
		}
	}
	return nil
}

// callControl sends a request to the control server.
func (s *state) callControl(ctx context.Context, method, path string) error {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, fmt.Sprintf("http://127.0.0.1:%d%s", s.Port, path), nil)
	if err != nil {
		return err
	}
	request.Header.Set(tokenHeader, s.Token)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	_, _ = io.Copy(io.Discard, response.Body)
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the control server returned %s", response.Status)
	}
	return nil
}
