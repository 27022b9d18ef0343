package room

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"time"
)

// Errors returned when a record could not be delivered to a room.
var (
	ErrNoResponse      = errors.New("no response")
	ErrNotRoom         = errors.New("the server is not a workshop room")
	ErrWrongCode       = errors.New("wrong join code")
	ErrUnknownExercise = errors.New("the room does not recognize this exercise")
	ErrBusy            = errors.New("too many requests")
	ErrFull            = errors.New("the room is full")
)

// timeout is the timeout of one request. Test runs do not wait for their requests.
const timeout = 3 * time.Second

// Client sends records to rooms. It does not use proxies or follow redirects.
type Client struct{ http *http.Client }

// NewClient returns a client that uses transport, or a direct connection if transport is
// nil.
func NewClient(transport http.RoundTripper) *Client {
	if transport == nil {
		transport = &http.Transport{DialContext: (&net.Dialer{Timeout: timeout}).DialContext, IdleConnTimeout: time.Minute}
	}
	return &Client{&http.Client{Transport: transport, Timeout: timeout,
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}}
}

// Join joins the room at address (host:port) and saves the membership in the working copy
// at root. If sign is empty, the room assigns a nickname. A learner who rejoins the same
// room keeps the same identity.
func (c *Client) Join(ctx context.Context, root, word, address, sign string, where Where) (*Membership, error) {
	j := &Membership{Version: version, Word: normalizeCode(word), Address: address, ID: newID(), Sign: sign}
	before, err := Load(root)
	again := err == nil && before != nil && before.Word == j.Word
	if again {
		j.ID, j.Raised, j.Up = before.ID, before.Raised, before.Up
		if sign == "" {
			j.Sign = before.Sign
		}
	}
	answer, err := c.send(ctx, address, j.Record(where))
	if err != nil {
		return nil, err
	}
	if before != nil && !again {
		_, _ = c.send(ctx, before.Address, before.Record(Where{State: Left})) // a learner is in at most one room
	}
	j.Sign, j.Agenda, j.Until = answer.Sign, answer.Agenda, time.Now().Add(Day)
	return j, j.save(root)
}

// Leave deletes the saved membership and then notifies the room. It returns the
// membership, along with an error if the room could not be notified. It returns a nil
// membership if there was none, or if deleting it failed; in that case the error is not
// nil.
func (c *Client) Leave(ctx context.Context, root string) (*Membership, error) {
	j, _ := Load(root) // an unreadable file is removed anyway
	err := os.Remove(joinedFile(root))
	switch {
	case errors.Is(err, os.ErrNotExist):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("you are still in the room because this file could not be removed: %w", err)
	case j != nil:
		_, err = c.send(ctx, j.Address, j.Record(Where{State: Left}))
	}
	return j, err
}

// Hand raises or lowers the learner's hand and returns the number of learners ahead in
// the queue. If the request fails, the hand is unchanged.
func (c *Client) Hand(ctx context.Context, root string, j *Membership, up bool) (ahead int, err error) {
	changed := *j
	if changed.Up = up; up {
		changed.Raised++
	}
	answer, err := c.send(ctx, j.Address, changed.Record(Where{}))
	if err != nil {
		return 0, err
	}
	*j = changed
	return answer.Ahead, j.save(root)
}

// hello checks whether a room responds, without sending any data.
func (c *Client) hello(ctx context.Context, address string) error {
	_, err := c.ask(ctx, http.MethodGet, address, nil)
	return err
}

func (c *Client) send(ctx context.Context, address string, r Record) (Reply, error) {
	text, err := json.Marshal(r)
	if err != nil {
		return Reply{}, err
	}
	said, err := c.ask(ctx, http.MethodPost, address, text)
	var answer Reply
	if err == nil && (json.Unmarshal(said, &answer) != nil || !isNickname(answer.Sign)) {
		err = ErrNotRoom
	}
	return answer, err
}

func (c *Client) ask(ctx context.Context, method, address string, text []byte) ([]byte, error) {
	to := url.URL{Scheme: "http", Host: address, Path: "/learner"}
	q, err := http.NewRequestWithContext(ctx, method, to.String(), bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	answer, err := c.http.Do(q)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrNoResponse, err)
	}
	defer func() { _ = answer.Body.Close() }()
	if answer.Header.Get(header) == "" {
		return nil, ErrNotRoom
	}
	switch answer.StatusCode {
	case http.StatusOK, http.StatusNoContent:
		said, err := io.ReadAll(io.LimitReader(answer.Body, maxRecordSize))
		if err != nil {
			return nil, fmt.Errorf("%w: %w", ErrNoResponse, err)
		}
		return said, nil
	case statusWrongCode:
		return nil, ErrWrongCode
	case statusUnknownExercise:
		return nil, ErrUnknownExercise
	case statusBusy:
		return nil, ErrBusy
	case statusFull:
		return nil, ErrFull
	}
	return nil, ErrNotRoom
}
