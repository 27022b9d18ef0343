package remote

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/actor"
	"github.com/protocluster/workshop/pkg/protocluster/remote/internal/link"
)

// Config configures how a node communicates with other nodes. Zero fields select the
// defaults. A Config holds no per-node state, so several nodes can share one.
type Config struct {
	// Host and Port form the address to listen on. Port 0 picks a free port.
	Host string
	Port int
	// Client makes the node a client, which does not listen. Other nodes reach it over
	// the connections that it opens.
	Client bool
	// Advertised is the host:port at which other nodes reach this one. If it is empty,
	// the listening address is used.
	Advertised string
	// Network provides connections. If it is nil, [TCP] is used.
	Network Network
	// TLS, if not nil, enables mutual TLS for inbound and outbound connections. Servers
	// are verified against RootCAs, and clients against ClientCAs or, if that is nil,
	// RootCAs.
	//
	// The certificate of a listening node must be valid for both server and client
	// authentication, and for the host in its address or for ServerName, if that is set.
	// A client's needs only client authentication. [Remote.Start] checks the node's own
	// certificate as its peers would, against the same CAs.
	// GetCertificate can supply renewed certificates, and is used in both directions
	// unless GetClientCertificate is set. Package certificates builds such a
	// configuration from files.
	TLS *tls.Config
	// Insecure allows unprotected ports that other machines can reach. See [WithInsecure].
	Insecure bool
	// Cluster is the cluster's name. Nodes with different names reject each other.
	Cluster string
	// Kinds holds the actors that other nodes may start with [Remote.Spawn], by name.
	Kinds map[string]*actor.Props
	// Types holds a value of each message type that is not a protobuf message. See
	// [WithTypes].
	Types []any
	// Services lists additional gRPC services to serve on the node's port.
	Services []Service
	// Lanes is the number of ordered streams to each node, at most 16. Zero means 4.
	Lanes int
	// MaxMessageBytes limits the size of a message. It must be at least 64 KiB. Zero
	// means 4 MiB.
	MaxMessageBytes int
	// QueueBytes limits the total size of the messages queued for one node. Zero means 16
	// MiB.
	QueueBytes int
	// Heartbeat is the interval between heartbeats. Zero derives it from each peer's
	// DeadAfter, which gives 2 seconds for the default of 5.
	Heartbeat time.Duration
	// DeadAfter is how long a node may be silent or unreachable before it is considered
	// dead. It is also the connection timeout. Zero means 5 seconds.
	DeadAfter time.Duration
	// ClientsMayStop allows clients and other non-members to stop and poison this node's
	// actors.
	ClientsMayStop bool

	dialFilter func(address string) error // see statics.WithDialFilter
	isMember   func(address string) bool  // see statics.WithMembership
}

// An Option sets a field of a [Config].
type Option func(*Config)

// Configure returns the Config for a node that listens on host and port. Port 0 picks a
// free port.
func Configure(host string, port int, opts ...Option) *Config {
	return (&Config{Host: host, Port: port, Network: TCP{}}).With(opts...)
}

// With returns a copy of c with opts applied.
func (c *Config) With(opts ...Option) *Config {
	d := *c
	d.Kinds = maps.Clone(c.Kinds)
	d.Types = slices.Clone(c.Types)
	d.Services = slices.Clone(c.Services)
	for _, opt := range opts {
		opt(&d)
	}
	return &d
}

// WithAdvertised sets the host:port at which other nodes reach this one. The default is
// the listening address.
func WithAdvertised(address string) Option { return func(c *Config) { c.Advertised = address } }

// WithNetwork sets the network that provides connections. The default is [TCP].
func WithNetwork(n Network) Option { return func(c *Config) { c.Network = n } }

// WithTLS enables mutual TLS; see [Config.TLS]. Without it, a node listens only on a
// loopback address, unless it has [WithInsecure].
func WithTLS(t *tls.Config) Option { return func(c *Config) { c.TLS = t } }

// WithClusterName sets the cluster's name. Nodes connect only if their names are equal,
// even if one of them is empty.
func WithClusterName(name string) Option { return func(c *Config) { c.Cluster = name } }

// WithKinds sets the actors that other nodes may start with [Remote.Spawn]. By default,
// there are none.
func WithKinds(kinds map[string]*actor.Props) Option { return func(c *Config) { c.Kinds = kinds } }

// WithTypes registers the types of values as message types. Pass Order{} to send Order
// values and &Order{} to send pointers. Both nodes must register a type. Protobuf
// messages need no registration.
//
// A message normally arrives exactly as it was sent. Interface fields keep their dynamic
// types, and hidden fields (unexported or tagged json:"-") are included. These exceptions
// apply:
//
//   - An interface field must hold a built-in type, a registered type, or the type of a
//     registered type's field. Otherwise, sending fails with an error that names the
//     field.
//   - Start refuses a type with a channel or function, or with a hidden field beside a
//     lock. Tag a hidden field remote:"-" to keep it local.
//   - A type that implements binary or JSON marshaling controls its own encoding. Start
//     refuses a struct that inherits the encoding of an embedded field, such as a
//     [time.Time], and has other fields.
//   - A [time.Time] in a zone from [time.LoadLocation] must be in a field, and the receiver
//     must be able to load that zone. Any other time keeps only its offset.
//
// For megabytes of data, MarshalBinary or a protobuf message is much faster than a []byte
// field.
//
// Registering an error type lets [errors.AsType] find it in an error reply from another
// node, even if it is wrapped. Errors from [errors.New] and [fmt.Errorf] need no
// registration, because [errors.Is] matches them by their text. Register a sentinel such
// as ErrSoldOut if another error has the same text. gRPC statuses and protobuf messages
// that implement error need no registration either.
func WithTypes(values ...any) Option {
	return func(c *Config) { c.Types = append(c.Types, values...) }
}

// WithMaxMessageBytes limits the size of a message to n bytes, which must be at least 64
// KiB. The default is 4 MiB.
func WithMaxMessageBytes(n int) Option { return func(c *Config) { c.MaxMessageBytes = n } }

// WithQueueBytes limits the total size of the messages queued for one node. Further
// messages are rejected with [actor.ErrMailboxFull]. The default is 16 MiB.
func WithQueueBytes(n int) Option { return func(c *Config) { c.QueueBytes = n } }

// complete returns a copy of c with the defaults filled in.
func (c *Config) complete() *Config {
	d := c.With()
	if d.Network == nil {
		d.Network = TCP{}
	}
	fill(&d.Lanes, 4)
	fill(&d.MaxMessageBytes, 4<<20)
	fill(&d.QueueBytes, 16<<20)
	fill(&d.Heartbeat, time.Second)
	fill(&d.DeadAfter, 5*time.Second)
	return d
}

func fill[T comparable](field *T, value T) {
	var zero T
	if *field == zero {
		*field = value
	}
}

// Validate returns an error that lists every problem with c and how to fix it, or nil.
func (c *Config) Validate() error {
	d := c.complete()
	_, types := NewTypes(d.Types...)
	errs := []error{types}
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf("remote: "+format, args...))
		}
	}
	if !d.Client {
		check(d.Host != "" && !strings.HasPrefix(d.Host, link.ClientPrefix),
			`the host is empty or starts with "client-"; use "127.0.0.1" or a name of this machine, or set Config.Client`)
		check(d.TLS == nil || len(d.TLS.Certificates) > 0 || d.TLS.GetCertificate != nil,
			"TLS is enabled without a certificate; set Certificates in WithTLS")
		check(d.Port >= 0 && d.Port <= 65535, "invalid port %d; use 1 to 65535, or 0 for any free port", d.Port)
		ip := net.ParseIP(d.Host)
		check(ip == nil || !ip.IsUnspecified() || d.Advertised != "",
			"other nodes cannot dial host %s; add WithAdvertised(\"host:port\")", d.Host)
	}
	check(d.TLS == nil || d.TLS.RootCAs != nil, "TLS is enabled without trusted CAs; set RootCAs in WithTLS")
	if d.Advertised != "" {
		check(dialable(d.Advertised),
			"advertised address %q is not a dialable host:port, such as \"10.0.0.1:8090\"", d.Advertised)
	}
	for name, props := range d.Kinds {
		check(name != "" && props != nil, "kind %q needs a name and props; add them in WithKinds", name)
	}
	errs = append(errs, link.CheckServices(d.Services))
	check(d.Lanes >= 1 && d.Lanes <= link.MaxLanes, "invalid lane count %d; use 1 to %d", d.Lanes, link.MaxLanes)
	check(d.MaxMessageBytes >= link.MinMessageBytes && d.MaxMessageBytes <= link.MaxMessageBytes,
		"invalid message size limit %d; use %d to %d", d.MaxMessageBytes, link.MinMessageBytes, link.MaxMessageBytes)
	check(d.QueueBytes >= d.MaxMessageBytes,
		"a queue of %d bytes cannot hold a message of %d bytes; raise WithQueueBytes", d.QueueBytes, d.MaxMessageBytes)
	check(d.Heartbeat > 0 && d.DeadAfter >= 2*d.Heartbeat,
		"DeadAfter (%v) must be at least twice Heartbeat (%v), which must be positive", d.DeadAfter, d.Heartbeat)
	return errors.Join(errs...)
}

// dialable reports whether address has a specific host and a valid port.
func dialable(address string) bool {
	host, service, err := net.SplitHostPort(address)
	if err != nil || host == "" || service == "" {
		return false
	}
	port, err := net.LookupPort("tcp", service) //nolint:noctx // a local table lookup
	ip := net.ParseIP(host)
	return err == nil && port > 0 && (ip == nil || !ip.IsUnspecified())
}
