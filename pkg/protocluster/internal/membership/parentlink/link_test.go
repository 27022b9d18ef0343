//go:build linux || darwin

package parentlink

import (
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// begin sets up the environment as if a parent had started this process.
func begin(t *testing.T) *Child {
	t.Helper()
	c, err := NewChild()
	require.NoError(t, err)
	t.Cleanup(func() { _ = c.mine.Close(); _ = c.theirs.Close() })
	t.Setenv(adopted, "") // restores the variable after the test
	t.Setenv(offered, value(os.Getppid(), int(c.theirs.Fd()), Digest(c.secret)))
	return c
}

func TestLink_DeliversAddresses(t *testing.T) {
	c := begin(t)
	assert.Nil(t, Find(), "Find before Adopt")
	first := Adopt()
	require.NotNil(t, first)
	defer first.Close()
	assert.Nil(t, Adopt(), "second Adopt")
	assert.NotContains(t, strings.Join(os.Environ(), "\n"), offered, "children must not inherit the offer")
	second := Find()
	require.NotNil(t, second)
	assert.Equal(t, Digest(c.Secret()), second.Digest())
	first.Tell("one", []string{"a:1", "b:1"})
	second.Tell("two", []string{"b:1", "c:1"})
	second.Tell("three", []string{"d:1"})
	second.Close()
	first.Tell("three", nil)
	c.Ended()
	c.Follow()
	assert.ElementsMatch(t, []string{"a:1", "b:1", "c:1"}, c.Others())
}

// A line that is truncated because the parent was slow to read does not affect later
// lines.
func TestLink_RecoversFromTruncatedLine(t *testing.T) {
	c := begin(t)
	l := Adopt()
	require.NotNil(t, l)
	defer l.Close()
	l.Tell("one", []string{"a:1"})
	for _, cut := range []string{`{"node":"one","oth`, `{"node":"one"}, "others":["x:1"]}` + "\n", "{\n", `{"node":7}` + "\n", "\x00"} {
		_, err := l.file.WriteString(cut)
		require.NoError(t, err)
		l.Tell(cut, []string{cut})
	}
	_, err := l.file.WriteString(`{"node":"two","others":["b:`)
	require.NoError(t, err)
	c.Ended()
	c.Follow()
	assert.Len(t, c.Others(), 6, "%q", c.Others())
	assert.Contains(t, c.Others(), "a:1")
}

func TestLink_FindWithoutParent(t *testing.T) {
	own := os.Getpid()
	file, err := os.Open(os.DevNull)
	require.NoError(t, err)
	defer file.Close()
	for _, text := range []string{"", "x", value(own+1, 3, "x"), value(own, -1, "x"), value(own, 1<<20, "x"), value(own, int(file.Fd()), "x")} {
		t.Setenv(adopted, text)
		assert.Nil(t, Find(), "%q", text)
	}
	var none *Link
	none.Tell("one", nil)
	none.Close()
	assert.Empty(t, none.Digest())
}

// A parent that stops reading does not block its child.
func TestLink_DoesNotWaitForAParentThatDoesNotRead(t *testing.T) {
	begin(t)
	l := Adopt()
	require.NotNil(t, l)
	defer l.Close()
	for range 3 {
		l.Tell(strings.Repeat("x", 1<<20), nil)
	}
}
