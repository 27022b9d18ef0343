package story

import (
	"regexp"
	"slices"
	"strings"
)

// identity matches an identity or an actor's ID, such as user/7.
var identity = regexp.MustCompile(`\b[a-z]+/\w+`)

// focused is like [Story.timeline]. If the latest events never mention the identity that happened is about,
// it omits the events about other identities and, if that isn't enough, those about no identity.
func (s *Story) focused(happened string, limit int) []string {
	latest, subject := s.timeline(limit), identity.FindString(happened)
	mentions := func(text string) bool { return slices.Contains(identity.FindAllString(text, -1), subject) }
	if subject == "" || slices.ContainsFunc(latest, mentions) {
		return latest
	}
	for _, omit := range []func(text string) bool{
		func(text string) bool { return !mentions(text) && identity.MatchString(text) },
		func(text string) bool { return !mentions(text) },
	} {
		events := slices.DeleteFunc(s.all(), func(e event) bool { return omit(e.who + " " + e.what) })
		if lines := s.latest(events, limit-1); mentions(strings.Join(lines, "\n")) {
			return append([]string{"Selected steps, about " + subject + ":"}, lines...)
		}
	}
	return latest
}
