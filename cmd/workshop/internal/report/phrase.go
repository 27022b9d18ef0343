package report

import (
	"strings"
	"unicode"
)

// PhraseOf turns a test name into a phrase. For example, TestRegister_RejectsDuplicates
// becomes "Register: rejects duplicates".
func PhraseOf(test string) string {
	subject, claim, found := strings.Cut(strings.TrimPrefix(test, "Test"), "_")
	if !found {
		return splitCamelCase(subject)
	}
	return subject + ": " + splitCamelCase(claim)
}

// splitCamelCase splits a CamelCase string into lowercase words, leaving acronyms in capitals.
func splitCamelCase(s string) string {
	runes := []rune(s)
	capital := func(i int) bool { return i >= 0 && i < len(runes) && unicode.IsUpper(runes[i]) }
	small := func(i int) bool { return i < len(runes) && !unicode.IsUpper(runes[i]) }
	var b strings.Builder
	for i, r := range runes {
		begins := capital(i) && (!capital(i-1) || small(i+1) && i+1 < len(runes))
		if begins && i > 0 {
			b.WriteByte(' ')
		}
		single := !capital(i-1) && capital(i+1) && small(i+2) // "A" in ALateEvent
		if begins && (!capital(i+1) || single) {
			r = unicode.ToLower(r)
		}
		b.WriteRune(r)
	}
	return b.String()
}
