package story

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFocused_ShowsStepsAboutTheIdentity(t *testing.T) {
	s := new(Story)
	for n := range 100 {
		s.Note("member", "stops user/%d", n)
	}
	s.Note("member", "withdraws")
	for happened, want := range map[string][]string{
		"user/7 is still active.":  {"about user/7", "8    stops user/7", "101  withdraws"},
		"user/99 is still active.": {"stops user/98", "stops user/99"},
		"cart/1 is still active.":  {"stops user/98", "withdraws"},
	} {
		got := strings.Join(s.focused(happened, 5).lines(), "\n")
		for _, part := range want {
			if !strings.Contains(got, part) {
				t.Errorf("the steps for %q are\n%s\nwant %q among them", happened, got, part)
			}
		}
	}
	assert.Equal(t, []string{"member: stops user/7"}, s.stepsAbout("user/7 is still active."))
	latest := s.stepsAbout("cart/1 is still active.")
	assert.Equal(t, []string{"… 89 earlier", "member: stops user/89"}, latest[:2])
	assert.Equal(t, "member: withdraws", latest[len(latest)-1])
}
