package ports_test

import (
	"fmt"
	"os"
	"slices"
	"testing"

	"github.com/protocluster/workshop/internal/ports"
)

func TestFree(t *testing.T) {
	free, err := ports.Free(t.Context(), 20)
	if err != nil {
		t.Fatal(err)
	}
	slices.Sort(free)
	if len(slices.Compact(slices.Clone(free))) != 20 {
		t.Errorf("ports = %v, want 20 distinct ports", free)
	}
	given, err := os.ReadFile("/proc/sys/net/ipv4/ip_local_port_range")
	if err != nil {
		t.Skip("the ephemeral port range is available only on Linux")
	}
	var from, to int
	if _, err := fmt.Sscan(string(given), &from, &to); err != nil {
		t.Fatal(err)
	}
	if i := slices.IndexFunc(free, func(port int) bool { return from <= port && port <= to }); i >= 0 {
		t.Errorf("port %d is in the ephemeral range %d-%d", free[i], from, to)
	}
}
