package room

import (
	"net/netip"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestLikeliest_PrefersReachableAddresses(t *testing.T) {
	var all []candidate
	for _, c := range [][2]string{
		{"docker0", "172.17.0.1"}, {"vEthernet (WSL)", "172.20.0.1"}, {"eth1", "203.0.113.7"}, {"wlan0", "fe80::1"},
		{"eth2", "169.254.3.4"}, {"wlan0", "192.168.1.5"}, {"eth0", "10.0.0.5"},
	} {
		all = append(all, candidate{c[0], netip.MustParseAddr(c[1])})
	}
	assert.Equal(t, []string{"192.168.1.5", "10.0.0.5", "203.0.113.7", "172.17.0.1", "172.20.0.1"}, likeliest(all))
}

func TestReachable_OmitsDefaultPort(t *testing.T) {
	for listens, want := range map[string]string{
		"192.168.1.5:7777": "192.168.1.5", "192.168.1.5:7778": "192.168.1.5:7778", "[2001:db8::5]:7777": "[2001:db8::5]",
	} {
		assert.Equal(t, want, reachable(listens))
	}
}
