// Package redact removes credentials from server addresses before they are logged.
package redact

import "strings"

// URL masks the user information and the query of address. It does not parse
// the address, so it also works on a malformed one.
func URL(address string) string {
	scheme, rest := "", address
	if before, after, ok := strings.Cut(address, "://"); ok && !strings.ContainsAny(before, ":@?") {
		scheme, rest = before+"://", after
	}
	at, query := strings.LastIndex(rest, "@"), strings.Index(rest, "?")
	if 0 <= query && query < at {
		return scheme + "xxxxx" // either character could be part of a secret
	}
	if query >= 0 {
		rest = rest[:query] + "?xxxxx"
	}
	if at >= 0 {
		rest = "xxxxx" + rest[at:]
	}
	return scheme + rest
}
