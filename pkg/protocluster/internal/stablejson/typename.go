package stablejson

import (
	"encoding/json"
	"reflect"
	"strings"
)

// TypeString is like t.String, but gives [json.RawMessage] that name even if it is an alias.
func TypeString(t reflect.Type) string {
	s, raw := restorePath(t.String()), reflect.TypeFor[json.RawMessage]()
	return replaceName(s, raw.String(), "json.RawMessage")
}

// TypePath is like [TypeString] for a declared type, but has the whole import path, as in "net/netip.Addr".
func TypePath(t reflect.Type) string { return restorePath(t.PkgPath() + "." + t.Name()) }

// restorePath renames json.RawMessage where it has its import path, as it does in a type argument.
func restorePath(s string) string {
	raw := reflect.TypeFor[json.RawMessage]()
	if !strings.Contains(s, raw.PkgPath()) {
		return s
	}
	return replaceName(s, raw.PkgPath()+"."+raw.Name(), "encoding/json.RawMessage")
}

// replaceName replaces each occurrence of a qualified name in s, unless it is part of a longer one.
func replaceName(s, old, name string) string {
	const separators = " *,;()[]{}"
	before, after, found := strings.Cut(s, old)
	if !found || old == name {
		return s
	}
	begins := before == "" || strings.ContainsAny(before[len(before)-1:], separators)
	if begins && (after == "" || strings.ContainsAny(after[:1], separators)) {
		return before + name + replaceName(after, old, name)
	}
	return before + old + replaceName(after, old, name)
}
