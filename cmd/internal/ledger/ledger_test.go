package ledger_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"github.com/protocluster/workshop/cmd/internal/ledger"
)

// recorder is an Observer that records a ledger's notifications.
type recorder []string

func (n *recorder) Began(c ledger.Claim) { *n = append(*n, c.Activation+" began") }
func (n *recorder) Wrote(c, by ledger.Claim) {
	*n = append(*n, fmt.Sprint(c.Activation, " wrote under ", by.Activation))
}
func (n *recorder) Refused(c, by ledger.Claim) {
	*n = append(*n, fmt.Sprint(c.Activation, " refused for ", by.Activation))
}

func claim(activation string, epoch uint64) ledger.Claim {
	return ledger.Claim{User: "123", Member: "m", Activation: activation, Epoch: epoch}
}

func TestLedger_RejectsReplacedActivation(t *testing.T) {
	var got recorder
	server := httptest.NewServer(ledger.New(&got).Handler())
	defer server.Close()
	c := ledger.Dial(server.URL + "/")
	defer c.Close()
	ctx := t.Context()
	a, b := claim("a", 7), claim("b", 8)
	load := func(caller ledger.Claim, want int64, wantErr error) {
		t.Helper()
		if got, err := c.Load(ctx, caller); got != want || !errors.Is(err, wantErr) {
			t.Errorf("Load(%s) = %d, %v, want %d, %v", caller.Activation, got, err, want, wantErr)
		}
	}
	save := func(caller ledger.Claim, number int64, want error) {
		t.Helper()
		if err := c.Save(ctx, caller, number); !errors.Is(err, want) {
			t.Errorf("Save(%s, %d) = %v, want %v", caller.Activation, number, err, want)
		}
	}
	load(a, 0, nil)
	save(a, 1, nil)
	save(a, 1, nil) // a retry after a lost response
	save(a, 3, ledger.ErrStale)
	load(b, 1, nil)
	save(a, 2, ledger.ErrStale)
	load(a, 0, ledger.ErrStale)
	save(b, 2, nil)
	want := recorder{"a began", "a wrote under a", "a wrote under a", "a refused for a", "b began", "a refused for b", "a refused for b", "b wrote under b"}
	if !slices.Equal(got, want) {
		t.Errorf("notifications = %q, want %q", got, want)
	}
}

// Without fencing tokens, the ledger detects a stale writer by its number alone.
func TestLedger_WithoutTokensChecksNumber(t *testing.T) {
	var got recorder
	l := ledger.New(&got)
	for _, activation := range []string{"a", "b"} {
		if _, err := l.Load(claim(activation, 0)); err != nil {
			t.Fatal(err)
		}
	}
	for _, row := range []struct {
		activation string
		number     int64
		want       error
	}{{"a", 1, nil}, {"b", 1, ledger.ErrStale}, {"b", 2, nil}, {"a", 2, ledger.ErrStale}} {
		if err := l.Save(claim(row.activation, 0), row.number); !errors.Is(err, row.want) {
			t.Errorf("Save(%s, %d) = %v, want %v", row.activation, row.number, err, row.want)
		}
	}
	if want := "a wrote under b"; got[2] != want {
		t.Errorf("notifications = %q, want %q as the third", got, want)
	}
}

// Activations survive a restart of the ledger's process.
func TestLedger_Resume(t *testing.T) {
	var got recorder
	l := ledger.New(&got)
	a := claim("a", 7)
	l.Resume(a, 5)
	l.Resume(claim("b", 8), 3) // ignored, because the user is already known
	if err := l.Save(a, 6); err != nil {
		t.Errorf("Save of the next number = %v, want nil", err)
	}
	if _, err := l.Load(claim("c", 6)); !errors.Is(err, ledger.ErrStale) {
		t.Errorf("Load of an older activation = %v, want %v", err, ledger.ErrStale)
	}
	if want := (recorder{"a began", "a wrote under a", "c refused for a"}); !slices.Equal(got, want) {
		t.Errorf("notifications = %q, want %q", got, want)
	}
}

func TestLedger_BadRequests(t *testing.T) {
	l := ledger.New(new(recorder))
	for body, want := range map[string]int{`{`: 400, `{}`: 400, `{"user":"` + strings.Repeat("1", 5000) + `"}`: 400, `{"user":"1"}`: 200} {
		w := httptest.NewRecorder()
		l.Handler().ServeHTTP(w, httptest.NewRequest(http.MethodPost, "/load", strings.NewReader(body)))
		if w.Code != want {
			t.Errorf("status of %.20q = %d, want %d", body, w.Code, want)
		}
	}
	c := ledger.Dial("http://127.0.0.1:1")
	if _, err := c.Load(t.Context(), claim("a", 1)); err == nil || errors.Is(err, ledger.ErrStale) {
		t.Errorf("Load from an unreachable ledger = %v, want an error other than ErrStale", err)
	}
}
