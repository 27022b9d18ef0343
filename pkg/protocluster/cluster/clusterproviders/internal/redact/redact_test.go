package redact_test

import (
	"testing"

	"github.com/protocluster/workshop/pkg/protocluster/cluster/clusterproviders/internal/redact"
)

func TestURL(t *testing.T) {
	for address, want := range map[string]string{
		"consul:8500":                    "consul:8500",
		"https://api:6443/prefix":        "https://api:6443/prefix",
		"https://ann:se@cr/et@api:6443":  "https://xxxxx@api:6443",
		"ann:secret@etcd:2379":           "xxxxx@etcd:2379",
		"http://consul:8500?token=abc":   "http://consul:8500?xxxxx",
		"http://consul:8500?token=a@b":   "http://xxxxx",
		"https://ann:sec?ret@api:6443/x": "https://xxxxx",
	} {
		if got := redact.URL(address); got != want {
			t.Errorf("URL(%q) = %q, want %q", address, got, want)
		}
	}
}
