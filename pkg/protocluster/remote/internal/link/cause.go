package link

import (
	"strconv"
	"strings"

	"google.golang.org/grpc/status"
)

// A diagnosis explains a failure to connect in terms that an operator can act on. An error such as "error reading server preface: EOF"
// doesn't say what is wrong, so diagnose looks its text up in a table, and adds a hint. Warnings and error messages show the result.
type diagnosis struct {
	text string    // the error, without gRPC's prefixes
	hint string    // what to check; the same for all failures of one kind, and empty for an unknown kind
	side faultSide // which node is at fault
}

// A faultSide says whether a failure to dial is known to be this node's own fault, and so says nothing about the peer.
type faultSide uint8

const (
	unknownSide        faultSide = iota // the peer or the network may be at fault
	certificateRefused                  // the peer rejects this node's certificate
	localProcess                        // this process cannot open any connection
)

// diagnose returns the diagnosis for an error that has occurred while connecting.
func diagnose(err error) diagnosis {
	d := diagnosis{text: stripGRPC(statusText(err))}
	for _, h := range hints {
		if strings.Contains(normalizeRefusal(d.text), h.contains) {
			d.hint = h.hint
			d.side = h.side
			break
		}
	}
	return d
}

func (d diagnosis) String() string {
	if d.hint == "" {
		return d.text
	}
	return d.text + ": " + d.hint
}

// Explain returns the result of diagnose as text, for other packages. [Link.Explain] describes the state of a whole link instead.
func Explain(err error) string { return diagnose(err).String() }

// hints maps parts of the errors of the operating system, crypto/tls and gRPC to advice for operators. It has to match texts, because
// only those survive gRPC and a peer's report. The first match wins, so more specific entries come first.
//
//nolint:gochecknoglobals // read-only table
var hints = []struct {
	contains, hint string
	side           faultSide
}{
	{"too many open files", "this process has too many open files; raise its limit (ulimit -n)", localProcess},
	{"remote error: tls: expired certificate", "the peer rejected this node's certificate because it has expired", certificateRefused},
	{"remote error: tls: certificate required", "the peer requires a certificate, but this node presented none", certificateRefused},
	{"remote error: tls", "the peer rejected this node's certificate", certificateRefused},
	{"certificate has expired", "renew the peer's certificate, or correct the clocks", unknownSide},
	{"first record does not look like a TLS handshake", "the peer uses plaintext, but this node uses TLS", unknownSide},
	{"certificate is valid for", "the peer's certificate does not match the host in its address", unknownSide},
	{"certificate is not valid for", "the peer's certificate does not match the host in its address", unknownSide},
	{"any IP SANs", "the peer's certificate does not match the host in its address", unknownSide},
	{"unknown authority", "the peer's certificate is not signed by a CA that this node trusts", unknownSide},
	{"server preface", "the peer closed the connection immediately; does it expect TLS, or is it another program?", unknownSide},
	{connectionRefused, "nothing is listening there; check that the node is running and that the address is correct", unknownSide},
	{"no such host", "the host name cannot be resolved", unknownSide},
	{"no route to host", "check that the address is correct", unknownSide},
	{"network is unreachable", "check that the address is correct", unknownSide},
	{"deadline exceeded", noResponse, unknownSide},
	{"i/o timeout", noResponse, unknownSide},
}

const (
	connectionRefused = "connection refused"
	noResponse        = "no response; check the address and any firewall in between, and how long a name lookup takes"
)

// normalizeRefusal replaces the wording of Windows and Wine for a refused connection with that of other systems. It is needed on every
// system, because the text may come from a peer.
func normalizeRefusal(text string) string {
	return strings.NewReplacer("actively refused", connectionRefused, "Connection refused", connectionRefused).Replace(text)
}

// stripGRPC removes gRPC's wrapping from the text of a connection error. For example,
//
//	connection error: desc = "transport: Error while dialing: dial tcp 10.0.0.7:4040: connect: connection refused"
//
// becomes "dial tcp 10.0.0.7:4040: connect: connection refused".
func stripGRPC(text string) string {
	if _, quoted, ok := strings.Cut(text, `connection error: desc = `); ok {
		if inner, err := strconv.QuotedPrefix(quoted); err == nil {
			text, _ = strconv.Unquote(inner)
		}
	}
	for _, prefix := range []string{"transport: ", "Error while dialing: ", "authentication handshake failed: "} {
		text = strings.TrimPrefix(text, prefix)
	}
	if strings.Contains(text, "context deadline exceeded") {
		return "deadline exceeded"
	}
	return text
}

// statusText returns err's message without gRPC's prefix.
func statusText(err error) string { return status.Convert(err).Message() }
