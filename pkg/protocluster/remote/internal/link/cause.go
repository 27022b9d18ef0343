package link

import (
	"strconv"
	"strings"
)

// diagnosis describes why a node is unreachable and what to check.
type diagnosis struct {
	text string
	hint string // identical for all failures of one kind
	side faultSide
}

// faultSide identifies which side is responsible for a failure.
type faultSide uint8

const (
	unknownSide        faultSide = iota
	certificateRefused           // the peer rejects this node's certificate
	localProcess                 // this process cannot open any connection
)

func (d diagnosis) String() string {
	if d.hint == "" {
		return d.text
	}
	return d.text + ": " + d.hint
}

// hints maps errors from the operating system, crypto/tls and gRPC to advice for
// operators. More specific entries come first.
//
//nolint:gochecknoglobals // read-only table
var hints = []struct {
	contains, hint string
	blame          faultSide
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

// normalizeRefusal rewords a refusal on Windows or Wine as on other systems. Only the text of a dial error
// survives gRPC and a peer's report, and the peer may run on another system than this node.
func normalizeRefusal(text string) string {
	return strings.NewReplacer("actively refused", connectionRefused, "Connection refused", connectionRefused).Replace(text)
}

// Explain returns the result of diagnose as text, for other packages. [Link.Explain] describes the state of a whole link instead.
func Explain(err error) string { return diagnose(err).String() }

// diagnose classifies the error of a call on a new connection.
func diagnose(err error) diagnosis {
	d := diagnosis{text: stripGRPC(statusText(err))}
	for _, h := range hints {
		if strings.Contains(normalizeRefusal(d.text), h.contains) {
			d.hint, d.side = h.hint, h.blame
			break
		}
	}
	return d
}

// stripGRPC strips gRPC's wrapping from a connection error message.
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
