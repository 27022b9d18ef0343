package room

import (
	"cmp"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
)

// Port is a room's default port.
const Port = "7777"

// Address normalizes user input to host:port. It accepts an address with or without a
// port, including one copied from a browser's address bar.
func Address(text string) (string, error) {
	address := strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(text), "http://"), "/")
	if host, port, err := net.SplitHostPort(address); err == nil {
		if n, err := strconv.ParseUint(port, 10, 16); err == nil && !strings.ContainsAny(host, " /") {
			return net.JoinHostPort(host, fmt.Sprint(n)), nil
		}
	} else if host := strings.Trim(address, "[]"); host != "" && !strings.ContainsAny(host, " /") &&
		(!strings.Contains(host, ":") || net.ParseIP(host) != nil) {
		return net.JoinHostPort(host, Port), nil
	}
	return "", fmt.Errorf("%q is not a valid address; use a form such as 192.168.1.5 or 192.168.1.5:%s", text, Port)
}

// reachable returns the address that learners should type to reach a listener.
func reachable(listens string) string {
	host, port, err := net.SplitHostPort(listens)
	if err != nil {
		return listens
	}
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsUnspecified() {
		host = "127.0.0.1"
		if own := Addresses(); len(own) > 0 {
			host = own[0]
		}
	}
	switch {
	case port != Port:
		return net.JoinHostPort(host, port)
	case strings.Contains(host, ":"):
		return "[" + host + "]"
	}
	return host
}

// Addresses returns this machine's network addresses, with the one most likely to be
// reachable first.
func Addresses() []string {
	ifaces, err := net.Interfaces()
	if err != nil {
		return nil
	}
	var all []candidate
	for _, iface := range ifaces {
		if iface.Flags&net.FlagUp == 0 || iface.Flags&(net.FlagLoopback|net.FlagPointToPoint) != 0 {
			continue
		}
		addresses, err := iface.Addrs()
		if err != nil {
			continue
		}
		for _, a := range addresses {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil {
				all = append(all, candidate{iface.Name, prefix.Addr()})
			}
		}
	}
	return likeliest(all)
}

// candidate is an address of a network interface.
type candidate struct {
	iface   string
	address netip.Addr
}

// virtualInterfaces lists the name prefixes of virtual interfaces, which other machines cannot
// reach.
var virtualInterfaces = strings.Fields("docker br- veth virbr vmnet vboxnet vmware virtualbox vethernet cni flannel podman lxc")

// likeliest returns the IPv4 addresses in all, ordered by how likely other machines are
// to reach them.
func likeliest(all []candidate) []string {
	rank := func(c candidate) int {
		name := strings.ToLower(c.iface)
		switch {
		case slices.ContainsFunc(virtualInterfaces, func(begin string) bool { return strings.HasPrefix(name, begin) }):
			return 2
		case c.address.IsPrivate():
			return 0
		}
		return 1
	}
	all = slices.DeleteFunc(slices.Clone(all), func(c candidate) bool { return !c.address.Is4() || c.address.IsLinkLocalUnicast() })
	slices.SortStableFunc(all, func(a, b candidate) int { return cmp.Compare(rank(a), rank(b)) })
	var addresses []string
	for _, c := range all {
		addresses = append(addresses, c.address.String())
	}
	return addresses
}
