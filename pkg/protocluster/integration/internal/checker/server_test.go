package checker_test

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/integration/internal/checker"
)

func start(t *testing.T, journal io.Writer) *checker.Server {
	t.Helper()
	r, err := checker.Start(t.Context(), workers, journal)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = r.Close() })
	return r
}

func dial(t *testing.T, r *checker.Server, process string) *checker.Reporter {
	t.Helper()
	d, err := checker.Dial(t.Context(), r.Address(), process)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = d.Close() })
	return d
}

func TestServer_ReceivesReports(t *testing.T) {
	var journal bytes.Buffer
	r := start(t, &journal)
	a, b := activation("a"), activation("b")
	first, second, client := dial(t, r, "pa"), dial(t, r, "pb"), dial(t, r, "client")
	stale := checker.Operation{Activation: a, Sent: ms(41), Received: ms(50),
		Verb: checker.Read, Outcome: checker.Answered}
	lost := checker.Operation{Verb: checker.Write, Value: 3, Outcome: checker.Unknown}
	for _, err := range []error{
		first.Enter(checker.Entry{Activation: a, At: ms(10)}),
		first.Exit(checker.Exit{Identity: "x", Name: "a", At: ms(11)}),
		first.Enter(checker.Entry{Activation: a, At: ms(45), Number: 1}),
		second.Enter(checker.Entry{Activation: b, At: ms(40)}),
		client.Complete(stale), client.Complete(lost),
		r.Settle(t.Context(), "pa", first.Reported()), r.Settle(t.Context(), "pb", 1), r.Settle(t.Context(), "client", 2),
	} {
		if err != nil {
			t.Fatal(err)
		}
	}
	if got := rules(r.Check()); got != "overlap, stale reply" {
		t.Errorf("violated rules = %q, want overlap, stale reply", got)
	}
	if got, want := r.History(), []checker.Operation{stale, lost}; !slices.Equal(got, want) {
		t.Errorf("History = %+v, want %+v", got, want)
	}
	if got := r.History(); len(got) > 0 {
		t.Errorf("second call to History = %+v, want none", got)
	}
	if err := r.Close(); err != nil {
		t.Error(err)
	}
	if got := strings.Count(journal.String(), "\n"); got != 6 {
		t.Errorf("%d lines in the journal, want 6:\n%s", got, &journal)
	}
}

func TestServer_StoresRegisters(t *testing.T) {
	r := start(t, io.Discard)
	a, b := activation("a"), activation("b")
	d := dial(t, r, "pa")
	for _, by := range []checker.Activation{a, b} {
		if err := d.Save(t.Context(), by, int64(by.Token.Counter)); err != nil {
			t.Fatal(err)
		}
	}
	stale, ok := errors.AsType[*checker.StaleError](d.Save(t.Context(), a, 1))
	if !ok || stale.Newest != b.Token {
		t.Errorf("Save by an older activation = %v, want a StaleError with token %v", stale, b.Token)
	}
	if got, err := d.Load(t.Context(), "x"); got != 'b' || err != nil {
		t.Errorf("Load = %d, %v; want %d", got, err, 'b')
	}
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := d.Load(ended, "x"); err == nil {
		t.Error("Load with a canceled context succeeded")
	}
	if got, err := d.Load(t.Context(), "x"); got != 'b' || err != nil {
		t.Errorf("Load after a canceled call = %d, %v; want %d", got, err, 'b')
	}
}

func TestServer_SettleHonorsContext(t *testing.T) {
	r := start(t, io.Discard)
	ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
	defer cancel()
	err := r.Settle(ctx, "nobody", 1)
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Settle = %v, want context.DeadlineExceeded", err)
	}
}

func TestServer_ReportsMalformedInput(t *testing.T) {
	r := start(t, io.Discard)
	conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", r.Address())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(conn, "{\"process\":\"p\"}\nnonsense\n{\"load\":\"x\"}\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Read(make([]byte, 1)); err != nil { // wait for the response to the line after the malformed one
		t.Fatal(err)
	}
	if err := r.Close(); err == nil || !strings.Contains(err.Error(), `p sent "nonsense\n"`) {
		t.Errorf("Close = %v, want an error that quotes the malformed line", err)
	}
}

func TestNow_IsMonotonic(t *testing.T) {
	before := checker.Now()
	if after := checker.Now(); before <= 0 || after < before {
		t.Errorf("Now returned %v, then %v", before, after)
	}
}
