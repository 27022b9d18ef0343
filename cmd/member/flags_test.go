package main

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

var update = flag.Bool("update", false, "update the tables in docs/reference/flags.md")

// The tables in the flag reference are generated from each command's help.
func TestFlagReference(t *testing.T) {
	const file = "../../docs/reference/flags.md"
	text, err := os.ReadFile(file)
	require.NoError(t, err)
	got := strings.ReplaceAll(string(text), "\r\n", "\n")
	want := got
	for _, name := range []string{"member", "member admin", "member state"} {
		var out bytes.Buffer
		require.ErrorIs(t, run(t.Context(), append(strings.Fields(name)[1:], "-help"), &out), flag.ErrHelp)
		section := regexp.MustCompile("(?ms)(^## " + name + "\n.*?\n)\\| Flag .*?\n(\n|\\z)")
		match := section.FindStringSubmatch(want)
		require.NotNil(t, match, "no table for %s", name)
		want = strings.Replace(want, match[0], match[1]+flagTable(out.String())+match[2], 1)
	}
	if *update {
		require.NoError(t, os.WriteFile(file, []byte(want), 0o600))
		return
	}
	assert.Equal(t, want, got, "to update the reference, run: go test ./cmd/member -run TestFlagReference -update")
}

var (
	// flagHelp matches one flag in the output of flag.PrintDefaults.
	flagHelp = regexp.MustCompile(`(?m)^  (-\S+)( \S+)?\n\s+(.*)$`)
	// flagDefault matches a default that was described by hand or printed by package flag.
	flagDefault = regexp.MustCompile(`(?:; default: (.*)| \(default: (.*)\)| \(default "?([^"]*)"?\))$`)
)

// flagTable converts a command's help to a Markdown table.
func flagTable(help string) string {
	table := "| Flag | Default | Description |\n|---|---|---|\n"
	for _, f := range flagHelp.FindAllStringSubmatch(help, -1) {
		name, argument, usage := f[1], f[2], f[3]
		value := "none"
		if d := flagDefault.FindStringSubmatch(usage); d != nil {
			if usage, value = strings.TrimSuffix(usage, d[0]), d[1]+d[2]; value == "" {
				value = "`" + d[3] + "`"
			}
		} else if argument == "" {
			value = "`false`"
		} else if strings.Contains(usage, "0 means") {
			value = "`0`"
		}
		if rest, ok := strings.CutPrefix(usage, "host:port"); ok {
			usage = "address" + rest
		}
		table += fmt.Sprintf("| `%s%s` | %s | %s. |\n", name, argument, value, strings.ToUpper(usage[:1])+usage[1:])
	}
	return table
}
