package service

import (
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

func TestReplaceAttr_KeepsTheApplicationsText(t *testing.T) {
	logged := func(err error) string { return replaceAttr(nil, slog.Any("error", err)).Value.String() }
	for _, text := range []string{
		"bank: call client.WithToken first",
		"consul: my own client needs WithTokenFile and WithAddress",
		"mail: set Server, set Username and set Password, PasswordFile",
		"ldap: set Bind: no such user",
		"cannot reset ServerName or unset TokenFile",
		"partition.New() and consul.New() failed; see Config.Server",
		"ads: WithAdvertised and WithEndpoints conflict",
	} {
		assert.Equal(t, text, logged(errors.New(text)))
		assert.Equal(t, text+": cluster: the node has not started joining yet", logged(fmt.Errorf("%s: %w", text, cluster.ErrNotJoined)))
		assert.Contains(t, logged(&cluster.ActivationError{Err: errors.New(text)}), text)
	}
}

// A hint stops working if the library's error is reworded.
func TestHints_OccurInTheLibrary(t *testing.T) {
	var source strings.Builder
	library, concatenation := os.DirFS(".."), regexp.MustCompile(`"\s*\+\s*"`)
	for _, dir := range []string{"admin", "cluster", "remote"} {
		require.NoError(t, fs.WalkDir(library, dir, func(name string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
				return err
			}
			text, err := fs.ReadFile(library, name)
			source.WriteString(strings.ReplaceAll(concatenation.ReplaceAllString(string(text), ""), `\"`, `"`))
			return err
		}))
	}
	for _, h := range hints {
		phrase := h.before + h.option + h.after
		if !strings.Contains(source.String(), phrase) {
			t.Errorf("no error of the library contains %q; update hints", phrase)
		}
		assert.Equal(t, h.before+h.flag+h.after, forOperator(phrase))
	}
}
