package ports

import (
	"io"
	"net"
	"slices"
	"testing"
)

func TestReserve_ReturnsDistinctPorts(t *testing.T) {
	one, two := Reserve(t, 3), Reserve(t, 7)
	all := slices.Concat(one, two)
	slices.Sort(all)
	if len(one) != 3 || len(two) != 7 || len(slices.Compact(all)) != 10 {
		t.Errorf("ports = %v and %v, want 3 and 7, all different", one, two)
	}
}

func TestUnused(t *testing.T) {
	port := Reserve(t, 1)[0]
	if !unused(t.Context(), port) {
		t.Errorf("reserved port %d is not free", port)
	}
	for network, listen := range map[string]func() (io.Closer, error){
		"tcp": func() (io.Closer, error) { return net.Listen("tcp", address(port)) },
		"udp": func() (io.Closer, error) { return net.ListenPacket("udp", address(port)) },
	} {
		taken, err := listen()
		if err != nil {
			t.Fatal(err)
		}
		if unused(t.Context(), port) {
			t.Errorf("port %d is reported free despite a %s listener", port, network)
		}
		_ = taken.Close()
	}
}
