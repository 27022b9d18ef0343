package cluster

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

// This file decides which members can host a kind:
//
//  1. Join checks the kinds in the member's Config. They never change afterward, so they need no lock.
//  2. The member advertises their names, which reach every node's view as Member.Kinds.
//  3. Each node picks the hosts of a kind from its view.

// validateKinds returns the errors in the kinds that a member is to host, joined.
func validateKinds(kinds []Kind) error {
	var errs []error
	registered := make(map[string]bool)
	for _, k := range kinds {
		errs = append(errs, k.Validate()) // which begins with validateKindName
		if registered[k.Name] {
			errs = append(errs, fmt.Errorf("cluster: kind %q is registered twice; remove or rename one", k.Name))
		}
		registered[k.Name] = true
	}
	return errors.Join(errs...)
}

// validateKindName returns an error if name cannot be the first part of an identity, such as "user/123".
func validateKindName(name string) error {
	switch {
	case name == "":
		return errors.New("cluster: a kind has no name; give it one, such as \"user\"")
	case strings.Contains(name, "/"):
		return fmt.Errorf("cluster: kind %q contains a slash, which separates kind and identity; use a name without one", name)
	case !utf8.ValidString(name):
		return fmt.Errorf("cluster: kind %q is not valid UTF-8", name)
	}
	return nil
}

// advertisedKinds returns the sorted names of the kinds that this member hosts, for its entry in the view.
func (n *node) advertisedKinds() []string { return slices.Sorted(maps.Keys(n.table.Kinds)) }

// Hosts returns the members that are up and can host kind.
func (v *View) Hosts(kind string) []Member {
	var hosts []Member
	for _, m := range v.Members {
		if m.Status == Up && m.Hosts(kind) {
			hosts = append(hosts, m)
		}
	}
	return hosts
}

// Hosts reports whether the member can host actors of kind.
func (m Member) Hosts(kind string) bool { return slices.Contains(m.Kinds, kind) }
