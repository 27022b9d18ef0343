package story

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// identity matches an identity or an actor's ID, such as user/7.
var identity = regexp.MustCompile(`\b[a-z]+/\w+`)

// focused is like [Story.timeline]. If the latest events never mention the identity that happened is about,
// it omits the events about other identities and, if that isn't enough, those about no identity.
func (s *Story) focused(happened string, limit int) parts {
	latest, subject := s.timeline(limit), identity.FindString(happened)
	mentions := mentioning(subject)
	if subject == "" || slices.ContainsFunc(latest.lines(), mentions) {
		return latest
	}
	for _, omit := range []func(text string) bool{
		func(text string) bool { return !mentions(text) && identity.MatchString(text) },
		func(text string) bool { return !mentions(text) },
	} {
		events := slices.DeleteFunc(s.current(), func(e event) bool { return omit(e.who + " " + e.what) })
		if table := s.latest(events, limit-1); mentions(table.String()) {
			return append(parts{{role: "heading", lines: []string{"Selected steps, about " + subject + ":"}}}, table...)
		}
	}
	return latest
}

func mentioning(subject string) func(text string) bool {
	return func(text string) bool { return slices.Contains(identity.FindAllString(text, -1), subject) }
}

// stepsAbout is like [Story.focused], but returns a sentence for each event, for a page that is too narrow for a table.
func (s *Story) stepsAbout(happened string) []string {
	const most = 12
	var steps []string
	events := s.current()
	for _, e := range events {
		step := strings.TrimPrefix(e.who+": "+e.what, ": ")
		if timeHasPassed := s.at(events[len(events)-1]) > 0; timeHasPassed && !e.recalled {
			step = fmt.Sprintf("%.3fs %s", e.at.Seconds(), step)
		}
		steps = append(steps, step)
	}
	mentions := mentioning(identity.FindString(happened))
	if i := max(len(steps)-most, 0); !slices.ContainsFunc(steps[i:], mentions) && slices.ContainsFunc(steps, mentions) {
		steps = slices.DeleteFunc(steps, func(step string) bool { return !mentions(step) })
	}
	if earlier := len(steps) - most; earlier > 0 {
		return slices.Replace(steps, 0, earlier, fmt.Sprintf("… %d earlier", earlier))
	}
	return steps
}
