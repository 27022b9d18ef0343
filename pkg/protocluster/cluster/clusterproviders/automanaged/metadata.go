package automanaged

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/hashicorp/memberlist"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// Limits on the metadata that a node announces or accepts.
const (
	maxID       = 256
	maxAddress  = 262 // a 255-byte host name, a colon and a port
	maxKindName = 255
	maxKinds    = 64 << 10 // total length of a node's kind names
)

// metadata is what a node announces about itself, stored as JSON in memberlist's node meta.
// The memberlist node name is the member's ID.
type metadata struct {
	Version int            `json:"v"`
	Address string         `json:"a,omitempty"`
	Status  cluster.Status `json:"s,omitempty"`
	Client  bool           `json:"c,omitempty"`
	Started int64          `json:"t"`           // Unix nanoseconds; of two nodes at one address, the later wins
	Kinds   []string       `json:"k,omitempty"` // omitted if too long for the meta
	Digest  []byte         `json:"d,omitempty"` // replaces Kinds when omitted; the kindExchange fetches the list
}

const metadataVersion = 1

// A digest identifies a list of kinds.
type digest [sha256.Size]byte

func digestOf(kinds []string) digest {
	h := sha256.New()
	for _, k := range kinds {
		fmt.Fprintf(h, "%d:%s", len(k), k)
	}
	return digest(h.Sum(nil))
}

// newMetadata returns a node's metadata and its encoding. The encoding fits in the meta
// regardless of the number of kinds.
func newMetadata(m cluster.Member, client bool, started int64) (metadata, []byte, error) {
	c := metadata{Version: metadataVersion, Status: m.Status, Client: client, Started: started}
	if !client {
		c.Address, c.Kinds = m.Address, m.Kinds
	}
	if err := errors.Join(validID(m.ID), c.validate()); err != nil {
		return metadata{}, nil, err
	}
	meta, err := json.Marshal(c)
	if err == nil && len(meta) > memberlist.MetaMaxSize {
		d := digestOf(c.Kinds)
		c.Kinds, c.Digest = nil, d[:]
		meta, err = json.Marshal(c)
	}
	if err == nil && len(meta) > memberlist.MetaMaxSize {
		err = fmt.Errorf("address %q is too long to announce", m.Address)
	}
	return c, meta, err
}

// readMetadata decodes and validates the metadata of any node.
func readMetadata(id string, meta []byte) (metadata, error) {
	if len(meta) > memberlist.MetaMaxSize {
		return metadata{}, fmt.Errorf("metadata is %d bytes long; the limit is %d", len(meta), memberlist.MetaMaxSize)
	}
	var c metadata
	if err := json.Unmarshal(meta, &c); err != nil {
		return metadata{}, fmt.Errorf("invalid metadata: %w", err)
	}
	return c, errors.Join(validID(id), c.validate())
}

func (c metadata) validate() error {
	switch {
	case c.Version != metadataVersion:
		return fmt.Errorf("metadata has version %d, want %d", c.Version, metadataVersion)
	case c.Status > cluster.Leaving:
		return fmt.Errorf("unknown status %d", c.Status)
	case c.Client:
		return nil
	case len(c.Digest) != 0 && (len(c.Digest) != len(digest{}) || len(c.Kinds) != 0):
		return errors.New("invalid digest of kinds")
	}
	return errors.Join(validAddress(c.Address), validKinds(c.Kinds))
}

func validID(id string) error {
	if id == "" || len(id) > maxID || !utf8.ValidString(id) || strings.ContainsFunc(id, unicode.IsControl) {
		return fmt.Errorf("invalid ID %.40q: must be 1 to %d bytes of UTF-8 without control characters", id, maxID)
	}
	return nil
}

func validAddress(address string) error {
	host, digits, err := net.SplitHostPort(address)
	port, notNumber := strconv.ParseUint(digits, 10, 16)
	odd := func(r rune) bool { return !unicode.IsPrint(r) || r == ' ' }
	if err != nil || notNumber != nil || port == 0 || host == "" || len(address) > maxAddress || strings.ContainsFunc(host, odd) {
		return fmt.Errorf("address %.40q is not host:port", address)
	}
	return nil
}

func validKinds(kinds []string) error {
	size := 0
	for _, k := range kinds {
		if k == "" || len(k) > maxKindName || !utf8.ValidString(k) || strings.Contains(k, "/") {
			return fmt.Errorf("invalid kind %.40q: must be 1 to %d bytes of UTF-8 without a slash", k, maxKindName)
		}
		size += len(k)
	}
	if size > maxKinds {
		return fmt.Errorf("the names of %d kinds total %d bytes; the limit is %d", len(kinds), size, maxKinds)
	}
	return nil
}
