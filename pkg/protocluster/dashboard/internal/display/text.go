// Package display formats names, numbers and durations for people, and limits the length of untrusted text.
// Read text.go, and then duration.go.
package display

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"
)

// MaxQueryBytes limits a name that an operator searches for, and a field of a result.
const MaxQueryBytes = 1024

// maxNameBytes limits a displayed name.
const maxNameBytes = 120

// Shorten truncates s to about maxNameBytes and makes it valid UTF-8.
func Shorten(s string) string { return Clip(s, maxNameBytes) }

// Field prepares untrusted text for a result: it limits the length and ensures valid UTF-8.
func Field(s string) string { return Clip(s, MaxQueryBytes) }

// Clip truncates s to about limit bytes and makes it valid UTF-8.
func Clip(s string, limit int) string {
	if len(s) > limit {
		s = s[:limit-len("…")] + "…"
	}
	return strings.ToValidUTF8(s, "�")
}

// OneLine escapes the line and column separators in s, so that an identity cannot forge
// output. Package admin escapes the other control characters.
func OneLine(s string) string {
	return strings.NewReplacer("\n", `\n`, "\t", `\t`, "\v", `\v`, "\f", `\f`).Replace(s)
}

// Table formats rows in columns under a tab-separated header. If there are no rows, it
// returns the empty message instead.
func Table[T any](empty, header string, rows []T, cells func(T) []string) string {
	if len(rows) == 0 {
		return empty + "\n"
	}
	var text strings.Builder
	w := tabwriter.NewWriter(&text, 0, 0, 3, ' ', 0)
	fmt.Fprintln(w, header)
	for _, row := range rows {
		line := cells(row)
		for i, cell := range line {
			line[i] = OneLine(cell)
		}
		fmt.Fprintln(w, strings.Join(line, "\t"))
	}
	_ = w.Flush() // writing to a strings.Builder cannot fail
	return text.String()
}

// Number formats n with thousands separators, followed by the singular or plural noun.
func Number[N int | uint64](n N, one, many string) string {
	if n == 1 {
		return "1 " + one
	}
	digits := strconv.FormatUint(uint64(n), 10)
	for at := len(digits) - 3; at > 0; at -= 3 {
		digits = digits[:at] + "," + digits[at:]
	}
	return digits + " " + many
}

// JoinFew joins the first three items and counts the rest.
func JoinFew(items []string) string {
	const limit = 3
	if len(items) > limit {
		items = append(slices.Clone(items[:limit]), fmt.Sprintf("… (%d in total)", len(items)))
	}
	return strings.Join(items, ", ")
}

// Epoch abbreviates an epoch to its last six digits. Epochs that start from a timestamp
// have 13 digits, and only the last few change.
func Epoch(epoch uint64) string {
	const limit = 6
	s := strconv.FormatUint(epoch, 10)
	if len(s) <= limit {
		return s
	}
	return "…" + strings.TrimPrefix(s, s[:len(s)-limit])
}

// CompareNames sorts m2 before m10.
func CompareNames(a, b string) int {
	x, y := strings.TrimRight(a, "0123456789"), strings.TrimRight(b, "0123456789")
	return cmp.Or(cmp.Compare(x, y), cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
}
