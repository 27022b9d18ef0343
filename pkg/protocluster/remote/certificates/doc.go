// Package certificates loads a node's TLS configuration from PEM files, and reloads
// them when they are renewed. Pass the result of [Files.Load] to remote.WithTLS.
//
// The files may be UTF-8, or UTF-16 with a byte-order mark, and may use any line ending.
package certificates
