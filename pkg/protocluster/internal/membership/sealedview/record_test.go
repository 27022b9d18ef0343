package sealedview_test

import (
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/internal/membership/sealedview"
)

func exampleView() *sealedview.View {
	return &sealedview.View{
		Cluster: "c", Epoch: 1_700_000_000_000, Seal: "a-7", Nonce: "a-8", Revision: 12, Mode: sealedview.Council,
		Members: []sealedview.Member{
			{ID: "a", Address: "10.0.0.1:4040", Kinds: []string{"cart", "user"}, Weight: 2, State: sealedview.Active},
			{ID: "b", Address: "10.0.0.2:4040", State: sealedview.Leaving},
		},
		Before: sealedview.Stamp{Epoch: 1_699_999_999_999, Seal: "b-3"}, Previous: []string{"a", "b", sealedview.StoreVoter},
		Excluded: []string{"b"}, Override: "b-4",
	}
}

// A record from the first release round-trips unchanged.
func TestParse_ReadsTheFirstRelease(t *testing.T) {
	const record = `{"cluster":"ABC","epoch":1700000000000,"seal":"a-7","nonce":"a-8","revision":12,"mode":"council","members":[` +
		`{"id":"a","address":"10.0.0.1:4040","kinds":["cart","user"],"strict":["cart"],"weight":2,"state":"up"},` +
		`{"id":"b~2","address":"10.0.0.2:4040","state":"leaving"}],` +
		`"before":{"epoch":1699999999999,"seal":"b-3"},"previous":["a","b~2","$store"],"excluded":["b~2"],"override":"b-4"}`
	v, err := sealedview.Parse([]byte(record))
	if err != nil {
		t.Fatal(err)
	}
	if data, err := v.Encode(); err != nil || string(data) != record {
		t.Errorf("Encode =\n%s, %v; want\n%s", data, err, record)
	}
}

func TestParse_RoundTrip(t *testing.T) {
	want := exampleView()
	data, err := want.Encode()
	if err != nil {
		t.Fatal(err)
	}
	got, err := sealedview.Parse(data)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("Parse(%s) = %+v, %v, want %+v", data, got, err, want)
	}
	if len(data) > 200*len(want.Members)+400 {
		t.Errorf("two members take %d bytes, so 1,000 would not fit in a Consul value", len(data))
	}
}

func TestParse_RejectsInvalidRecord(t *testing.T) {
	rows := []struct {
		want   string
		change func(*sealedview.View)
	}{
		{"lacks its cluster", func(v *sealedview.View) { v.Cluster = "" }},
		{"lacks its cluster, nonce, seal or epoch", func(v *sealedview.View) { v.Epoch, v.Before = 0, sealedview.Stamp{} }},
		{"the limit is 4611686018427387904", func(v *sealedview.View) { v.Epoch = 1<<64 - 1 }},
		{"not less than its epoch", func(v *sealedview.View) { v.Before.Epoch = v.Epoch }},
		{"incomplete stamp", func(v *sealedview.View) { v.Before.Seal = "" }},
		{"unknown mode", func(v *sealedview.View) { v.Mode = "anarchy" }},
		{"the limit is 5", func(v *sealedview.View) { v.Previous = make([]string, 6) }},
		{"without a valid ID or address", func(v *sealedview.View) { v.Members[0].Address = "" }},
		{"without a valid ID or address", func(v *sealedview.View) { v.Members[0].ID = sealedview.StoreVoter }},
		{`"a" twice`, func(v *sealedview.View) { v.Members[1].ID = "a" }},
		{"5000 members; the limit is 4096", func(v *sealedview.View) { v.Members = make([]sealedview.Member, 5000) }},
		{"excludes 3 of 2 members", func(v *sealedview.View) { v.Excluded = []string{"a", "b", "c"} }},
		{"unknown state", func(v *sealedview.View) { v.Members[1].State = "" }},
		{"weight -1", func(v *sealedview.View) { v.Members[1].Weight = -1 }},
	}
	for _, row := range rows {
		t.Run(row.want, func(t *testing.T) {
			v := exampleView()
			row.change(v)
			if _, err := v.Encode(); err == nil || !strings.Contains(err.Error(), row.want) {
				t.Errorf("Encode: %v, want an error containing %q", err, row.want)
			}
			data, err := json.Marshal(v)
			if err != nil {
				t.Fatal(err)
			}
			if got, err := sealedview.Parse(data); err == nil || !strings.Contains(err.Error(), row.want) {
				t.Errorf("Parse = %+v, %v, want an error containing %q", got, err, row.want)
			}
		})
	}
	if _, err := sealedview.Parse(make([]byte, 2<<20)); err == nil || !strings.Contains(err.Error(), "the limit is 1048576") {
		t.Errorf("Parse of 2 MiB: %v, want an error that states the limit", err)
	}
	for _, text := range []string{"", "null", "[]", `{"members": 3}`, "{", `{"epoch": -1}`, `{"epoch": 1e99}`} {
		if v, err := sealedview.Parse([]byte(text)); err == nil {
			t.Errorf("Parse(%s) = %+v", text, v)
		}
	}
}

// Records are untrusted input. Parse must never panic, and any view that it accepts must
// round-trip and be safe to install.
func FuzzViewRecordJSON(f *testing.F) {
	data, err := exampleView().Encode()
	if err != nil {
		f.Fatal(err)
	}
	f.Add(data)
	f.Add([]byte(`{"cluster":"c","epoch":1,"seal":"s","nonce":"s","mode":"store","members":[]}`))
	f.Add([]byte(`{"cluster":"c","epoch":2,"seal":"s","nonce":"n","mode":"council","before":{"epoch":1,"seal":"r"},"previous":["","$store"]}`))
	f.Add([]byte(`{"members":[{"weight":1e308},{"weight":1e999}]}`))
	f.Fuzz(func(t *testing.T, data []byte) {
		v, err := sealedview.Parse(data)
		if err != nil {
			if v != nil {
				t.Errorf("Parse returned both a view and error %v", err)
			}
			return
		}
		encoded, err := v.Encode()
		if err != nil {
			t.Fatalf("Encode of a parsed view: %v", err)
		}
		w, err := sealedview.Parse(encoded)
		if err != nil {
			t.Fatalf("Parse(%s): %v", encoded, err)
		}
		if third, _ := w.Encode(); string(third) != string(encoded) {
			t.Errorf("round trip changed the record: %s, %s", encoded, third)
		}
		if n := len(v.Voters()); n > 5 || v.Mode == sealedview.Council && len(v.Members) > 0 && n%2 == 0 {
			t.Errorf("%d voters for %d members", n, len(v.Members))
		}
		feedRecord(t, v)
	})
}

// feedRecord feeds a record to a non-member and to each of its first three members.
func feedRecord(t testing.TB, v *sealedview.View) {
	t.Helper()
	selves := []sealedview.Member{{ID: "nobody else", Address: "x:1"}}
	selves = append(selves, v.Members[:min(len(v.Members), 3)]...)
	for _, self := range selves {
		n := sealedview.NewNode(sealedview.Config{Self: self, Params: sealedview.Defaults(), Cluster: v.Cluster})
		n.Step(0, sealedview.Tick{})
		for _, e := range n.Step(1, sealedview.Read{View: v, Version: 1}) {
			if bad, ok := e.(sealedview.Violated); ok {
				t.Errorf("%q: %s", self.ID, bad.Text)
			}
		}
		n.Step(2e9, sealedview.Tick{})
		if view := n.View(); view != nil && view.Stamp != v.Stamp && !view.Has(self.ID) {
			t.Errorf("%q installed unexpected view %+v", self.ID, view)
		}
	}
}
