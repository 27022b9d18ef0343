package model_test

import (
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
)

// cross returns the scripts that consist of one entry of each list. An entry "-" adds nothing.
func cross(lists ...string) []string {
	scripts := []string{""}
	for _, list := range lists {
		var longer []string
		for _, script := range scripts {
			for entry := range strings.FieldsSeq(list) {
				longer = append(longer, strings.Trim(script+","+strings.Trim(entry, "-"), ","))
			}
		}
		scripts = longer
	}
	return scripts
}

const allEnds = "reply alias fail final reject busy passon panic nan badpost poison forward bounce goroutine park"

// basicScripts has a script for each row of the contract's tables, in one step and in two.
var basicScripts = slices.Concat(
	cross("- mark mark,save,mark mark,late,mark", allEnds),
	cross("post stash,mark late,mark", "reply fail reject panic"),
	cross("readonly,reply mark,reply,late,mark,panic mark,fail,late,mark,reply"),
	cross("charge", "mark", "reply reject panic"),
	cross("timeout,fail timeout,final timeout,mark,fail chargetimeout,fail notifytimeout,fail"),
	cross("stubborn", "mark,fail mark,panic late,mark,fail"),
)

// furtherScripts are variations of those. They too are used in histories with one message.
var furtherScripts = slices.Concat(
	cross("mark,save mark,late mark,soon mark,soon,mark", allEnds),
	cross("post", "final passon nan poison forward"),
	cross("save,mark soon,mark markpost,save,markpost markpost,late,markpost", "reply fail reject panic"),
	cross("readonly,fail readonly,forward charge,readonly,reply notify,readonly,reply"),
	cross("reply fail", "soon late", "mark", "reply panic"),
	cross("mark,reply,soon,mark,fail mark,reply,late,mark,fail mark,fail,soon,mark,reply"),
	cross("charge notify notify,mark", "reply fail reject panic"),
	cross("charge,late,mark,reply charge,save,mark,panic charge,bounce timeout,bounce readonly,goroutine"),
	cross("timeout,reply timeout,save,charge,fail"),
	cross("charge notify mark", "save late", "timeout,fail"),
)

// pairScripts are the scripts of histories with two messages.
var pairScripts = slices.Concat(
	cross("reply readonly,reply mark,reply markpost,reply undo,reply mark,alias"),
	cross("fail markpost,fail mark,final reject mark,reject mark,passon"),
	cross("mark,panic mark,nan mark,poison"),
	cross("forward mark,bounce mark,goroutine park mark,park stash,mark,reply"),
	cross("mark", "save soon late", "mark", "reply fail"),
	cross("mark,save,mark,panic late,mark,reply mark,reply,late,mark,panic"),
	cross("charge,mark,reply timeout,fail slow,mark,reply callback,reply"),
)

// tripleScripts are the scripts of histories with three messages.
var tripleScripts = cross("reply mark,reply undo,reply mark,fail mark,panic mark,poison late,mark,reply mark,late,mark,reply")

// alphabet returns the messages that combine the arrivals with the scripts.
func alphabet(scripts []string, arrivals ...arrival) (messages []*message) {
	for _, a := range arrivals {
		for _, script := range scripts {
			m := parseMessage(string(a) + ":" + script)
			needsCaller, needsRetries := m.has(alias, busy, goroutine, park), m.times > 1
			if (!needsCaller || a.isRequest()) && (!needsRetries || a.isPosted() || a == reminder) {
				messages = append(messages, m)
			}
		}
	}
	return messages
}

// sequences yields every sequence of n messages, except those that differ from another in name only.
func sequences(messages []*message, n int) iter.Seq[[]*message] {
	return func(yield func([]*message) bool) {
		if n == 0 {
			yield(nil)
			return
		}
		for before := range sequences(messages, n-1) {
			hasSender := slices.ContainsFunc(before, func(m *message) bool { return m.arrival == posted })
			for _, m := range messages {
				if (m.arrival != posted2 || hasSender) && (!m.has(undo) || n > 1) && !yield(append(slices.Clip(before), m)) {
					return
				}
			}
		}
	}
}

// A setting is a history without its messages.
type setting struct {
	options
	fault fault
	save  int
}

// allSettings combines all options with all faults. A store fault affects the first or second save.
var allSettings = func() (all []setting) {
	for _, o := range allOptions {
		all = append(all, setting{o, healthy, 0}, setting{o, crash, 0}, setting{o, lostReply, 0}, setting{o, hiccup, 1})
		for _, f := range []fault{down, unconfirmed, takeover} {
			all = append(all, setting{o, f, 1}, setting{o, f, 2})
		}
	}
	return all
}()

// suits reports whether the messages make a meaningful history in s.
func (s setting) suits(messages []*message) bool {
	hasCaller, savesAgain := false, len(messages) > 1
	for _, m := range messages {
		if m.arrival.hasOwnKey() && !s.dedupe || // the key would be ignored
			m.has(poison) && s.save > 0 || // one store fault is enough
			m.times > 1 && s.fault != healthy ||
			m.steps[0].end == fail && m.has(late) && s.pure && s.fault == lostReply { // the model can't follow two runs at once
			return false
		}
		hasCaller = hasCaller || m.arrival.isRequest()
		savesAgain = savesAgain || len(m.steps) > 1 || m.arrival == reminder || m.has(forward, bounce, goroutine, park)
	}
	return (hasCaller || s.fault != lostReply && s.pure == s.dedupe) && (savesAgain || s.save < 2)
}

// A family is the histories of one length.
type family struct {
	name             string
	sequences        iter.Seq[[]*message]
	short, long, all sample // by default, for LONG=1, and for EXPLORE=all
}

// A sample takes one in stride of a family's sequences, and runs each in a number of settings.
type sample struct{ stride, settings int }

var families = []family{
	{
		"one message", sequences(alphabet(basicScripts, request, ownKey, twice, oneWay, posted, reminder), 1),
		sample{1, 1}, sample{1, 5}, sample{1, len(allSettings)},
	},
	{
		"one message, further scripts", sequences(alphabet(furtherScripts, request, ownKey, twice, oneWay, posted, reminder), 1),
		sample{6, 1}, sample{1, 2}, sample{1, len(allSettings)},
	},
	{
		"two messages", sequences(alphabet(pairScripts, request, ownKey, oneWay, posted, posted2, reminder), 2),
		sample{45, 1}, sample{6, 1}, sample{1, 6},
	},
	{
		"three messages", sequences(alphabet(tripleScripts, request, ownKey, posted, posted2), 3),
		sample{120, 1}, sample{10, 1}, sample{1, 2},
	},
}

// histories returns a sample of the family. The same seed gives the same sample.
func (f family) histories(s sample, seed uint64) (histories []*history) {
	random, settings := rand.New(rand.NewPCG(seed, 0)), slices.Clone(allSettings)
	for messages := range f.sequences {
		if random.IntN(s.stride) > 0 {
			continue
		}
		for i, taken := 0, 0; i < len(settings) && taken < s.settings; i++ {
			j := i + random.IntN(len(settings)-i)
			settings[i], settings[j] = settings[j], settings[i]
			// A small sample favors batches and runs without a fault, where the model allows the least.
			c := settings[i]
			skipped := s.settings < len(settings) &&
				(c.fault != healthy && random.IntN(3) > 0 || len(messages) > 1 && !c.batch && random.IntN(3) > 0)
			if !skipped && c.suits(messages) {
				histories, taken = append(histories, &history{c.options, c.fault, c.save, messages}), taken+1
			}
		}
	}
	return histories
}
