package parentlink

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"time"
)

// These environment variables describe a link. Each holds three fields: a PID, a file
// descriptor and the digest of the parent's secret.
const (
	offered = "PROTOCLUSTER_PARENT" // holds the parent's PID; set until Adopt
	adopted = "PROTOCLUSTER_LINK"   // holds the child's PID; set by Adopt
)

// writeTimeout limits how long an unresponsive parent can block its child.
const writeTimeout = 100 * time.Millisecond

// Link is a process's connection to its parent. A nil *Link means that there is no
// parent.
type Link struct {
	file   *os.File
	digest string
}

// update is an update from the child, sent as one line of JSON.
type update struct {
	Node   string   `json:"node"`             // a process may run several nodes
	Others []string `json:"others,omitempty"` // addresses to notify
}

// Adopt claims and returns the link to this process's parent, or returns nil if there is
// none. Call it at startup, before starting other processes.
func Adopt() *Link {
	file, digest, ok := parse(os.Getenv(offered), os.Getppid())
	// Unset the variable, or this process's children would inherit it and it would shadow
	// the entry from their own parent.
	if os.Unsetenv(offered) != nil || !ok {
		return nil
	}
	l := open(file, digest)
	if l == nil || os.Setenv(adopted, value(os.Getpid(), file, digest)) != nil {
		return nil
	}
	return l
}

// Find returns a new handle to the adopted link, or nil. The caller must close it.
func Find() *Link {
	file, digest, ok := parse(os.Getenv(adopted), os.Getpid())
	if !ok {
		return nil
	}
	return open(file, digest)
}

func value(process, file int, digest string) string {
	return fmt.Sprint(process, " ", file, " ", digest)
}

// parse parses a variable's value, which must name the given PID.
func parse(value string, process int) (file int, digest string, ok bool) {
	words := strings.Fields(value)
	if len(words) != 3 || words[0] != strconv.Itoa(process) {
		return 0, "", false
	}
	file, err := strconv.Atoi(words[1])
	return file, words[2], err == nil
}

// Digest returns the digest of the parent's secret, or "" if there is no parent.
func (l *Link) Digest() string {
	if l == nil {
		return ""
	}
	return l.digest
}

// Tell sets the addresses that the parent should notify on behalf of node if this process
// exits, replacing any earlier list. An empty list means that the node is not a member.
func (l *Link) Tell(node string, others []string) {
	if l == nil {
		return
	}
	line, err := json.Marshal(update{node, others})
	if err == nil && l.file.SetWriteDeadline(time.Now().Add(writeTimeout)) == nil {
		// The leading newline terminates any earlier truncated line, from this or another
		// handle. If the write fails, the members fall back to waiting for the lease.
		_, _ = fmt.Fprintf(l.file, "\n%s\n", line)
	}
}

// Await blocks until the parent exits.
func (l *Link) Await() { _, _ = io.Copy(io.Discard, l.file) }

// Close closes this handle to the link.
func (l *Link) Close() {
	if l != nil {
		_ = l.file.Close()
	}
}
