package page

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/display"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/reporter"
	"github.com/protocluster/workshop/pkg/protocluster/dashboard/internal/survey"
	"github.com/protocluster/workshop/pkg/protocluster/internal/base/background"
)

const (
	// nameTimeout is how long an event waits for its member's name.
	nameTimeout = time.Second
	// maxNames is the number of member names to remember.
	maxNames = 1024
)

// A snapshotBuilder builds a dashboard's snapshots. Only the goroutine that calls Run uses it.
type snapshotBuilder struct {
	page  *Page
	tasks *background.Tasks

	view     *cluster.View
	last     time.Time              // time of the last snapshot
	woke     time.Time              // when this process last resumed from a pause
	links    map[string]*polledNode // by address; includes members that left recently
	names    map[string]string      // by address, for all recently polled nodes
	timeline timeline
	pending  []pending
	changes  []reporter.Change // oldest first; copy-on-write
	moves    moveTracker
	rates    rates
}

// A polledNode is the snapshotBuilder's state for one node.
type polledNode struct {
	*poller
	cancel     context.CancelFunc
	began      time.Time  // time of the first poll
	color      int        // -1 until the node has responded
	left       time.Time  // when the node left the view; zero while it is in the view
	before     pollResult // last report that events were derived from
	silent     time.Time  // when the node stopped responding; zero if it is responding or never has
	lastServed time.Time  // when the node could last serve requests; zero if never
	lapsed     bool
}

// pending is an event that is waiting for its member's name.
type pending struct {
	event
	text string // format string; %s is the name
}

func newSnapshotBuilder(p *Page, tasks *background.Tasks) *snapshotBuilder {
	c := &snapshotBuilder{page: p, tasks: tasks, view: new(cluster.View), links: make(map[string]*polledNode),
		names: make(map[string]string), moves: newMoveTracker()}
	return c
}

// applyView records a new view.
func (c *snapshotBuilder) applyView(view *cluster.View, now time.Time) {
	old := c.view
	if view == old || view.Epoch == 0 {
		return
	}
	c.view = view
	change := reporter.Change{At: now, Epoch: view.Epoch}
	for _, m := range view.Members {
		before, was := old.Member(m.ID)
		switch {
		case !was:
			change.Joined = append(change.Joined, m.Address)
		case m.Status == cluster.Leaving && before.Status != cluster.Leaving:
			change.Leaving = append(change.Leaving, m.Address)
		}
	}
	for _, m := range old.Members {
		if _, in := view.Member(m.ID); !in {
			change.Left = append(change.Left, m.Address)
		}
	}
	if kept := c.changes[max(0, len(c.changes)+1-reporter.MaxChanges):]; old.Epoch > 0 {
		c.changes = append(slices.Clip(kept), change)
		c.addChangeEvents(change, old)
	}
	c.relink(now)
	c.compose(now)
}

// addChangeEvents queues the events for a view change.
func (c *snapshotBuilder) addChangeEvents(ch reporter.Change, old *cluster.View) {
	emit := func(weight, address, text string) {
		c.pending = append(c.pending, pending{event{At: ch.At, Weight: weight, Member: address, Epoch: ch.Epoch}, text})
	}
	for _, address := range ch.Joined {
		if slices.Contains(ch.Left, address) {
			emit(survey.Good, address, "%s rejoined with a new member ID")
		} else {
			emit(survey.Good, address, "%s joined")
		}
	}
	for _, address := range ch.Leaving {
		emit(survey.Plain, address, "%s is leaving and handing off its actors")
	}
	for _, address := range ch.Left {
		m, _ := old.At(address)
		switch {
		case slices.Contains(ch.Joined, address):
		case m.Status == cluster.Leaving:
			emit(survey.Plain, address, "%s left")
		default:
			emit(survey.Bad, address, "%s was removed from the cluster")
		}
	}
}

// relink starts polling new members, and stops polling those that left a while ago.
func (c *snapshotBuilder) relink(now time.Time) {
	for _, m := range c.view.Members {
		if c.links[m.Address] == nil {
			c.begin(m.Address)
		}
	}
	self := c.page.node.System().Address()
	if c.view.Epoch > 0 && c.links[self] == nil {
		c.begin(self) // this node is a client, or a member that was removed
	}
	for address, l := range c.links {
		_, in := c.view.At(address)
		switch {
		case in || address == self:
			l.left = time.Time{}
		case l.left.IsZero():
			l.left = now
		case now.Sub(l.left) > linger:
			l.cancel()
			delete(c.links, address)
		}
	}
}

func (c *snapshotBuilder) begin(address string) {
	p := &poller{link: survey.NewLink(c.page.node, address, c.page.reporter, c.page.config.Token)}
	cancel := c.tasks.Go("poll", func(ctx context.Context) { p.run(ctx, c.page.config.Interval) })
	c.links[address] = &polledNode{poller: p, cancel: cancel, began: time.Now(), color: -1}
}

// compose publishes a new snapshot.
func (c *snapshotBuilder) compose(now time.Time) {
	c.relink(now)
	all := make(map[string]pollResult, len(c.links))
	if now.Sub(c.last) > survey.SilenceLimit/2 {
		c.woke = now // this process was paused, so the members' silence means nothing
	}
	c.last = now
	for address, l := range c.links {
		s := l.last()
		s.Waited = s.Answered
		if l.silent.IsZero() && s.Waited.Before(c.woke) {
			s.Waited = c.woke
		}
		all[address] = s
	}
	c.moves.adjustLevel(all)
	for _, address := range slices.Sorted(maps.Keys(c.links)) {
		l := c.links[address]
		l.setLevel(c.moves.level)
		c.compare(l, all[address], now)
		if all[address].Serving(now) {
			l.lastServed = all[address].Answered
		}
	}
	c.assignColors(all, now)
	c.moves.follow(now, all, c.timeline.add, c.name)
	c.flush(now)
	c.rates.add(now, all)
	c.page.now.Store(c.snapshot(now, all))
}

// assignColors numbers the members that have responded, in order of name. It waits
// briefly for other new members to respond, so that the order is predictable.
func (c *snapshotBuilder) assignColors(all map[string]pollResult, now time.Time) {
	used := make(map[int]bool)
	var matches []string
	for address, l := range c.links {
		switch {
		case l.color >= 0:
			used[l.color] = true
		case c.client(address):
		case all[address].Reply != nil:
			matches = append(matches, address)
		case now.Sub(l.began) < nameTimeout:
			return
		}
	}
	slices.SortFunc(matches, func(a, b string) int { return cmp.Or(display.CompareNames(c.name(a), c.name(b)), cmp.Compare(a, b)) })
	for _, address := range matches {
		n, inherited := c.inheritColor(address)
		for !inherited && used[n] {
			n++
		}
		used[n], c.links[address].color = true, n
	}
}

// inheritColor looks for a departed member with the same name at a different address. If
// there is one, it forgets that member and returns its color.
func (c *snapshotBuilder) inheritColor(address string) (color int, ok bool) {
	for other, l := range c.links {
		if l.left.IsZero() || l.color < 0 || other == address || c.name(other) != c.name(address) {
			continue
		}
		l.cancel()
		delete(c.links, other)
		return l.color, true
	}
	return 0, false
}

// client reports whether address belongs to the dashboard's own node and that node is a
// client.
func (c *snapshotBuilder) client(address string) bool {
	l := c.links[address]
	if l == nil || !l.link.IsLocal() {
		return false
	}
	_, in := c.view.At(address)
	return !in && l.before.Reply.GetMember() == "" && l.color < 0
}

// name returns the display name of the node at address.
func (c *snapshotBuilder) name(address string) string {
	if l := c.links[address]; l != nil {
		if name := display.Shorten(l.last().Reply.GetName()); name != "" {
			if len(c.names) >= maxNames {
				clear(c.names)
			}
			c.names[address] = name
		}
	}
	return cmp.Or(c.names[address], address)
}

// flush adds the pending events whose member name has arrived or timed out.
func (c *snapshotBuilder) flush(now time.Time) {
	c.pending = slices.DeleteFunc(c.pending, func(p pending) bool {
		l := c.links[p.Member]
		if named := l == nil || l.last().Reply != nil; !named && now.Sub(p.At) < nameTimeout {
			return false
		}
		c.timeline.add(p.event, p.text, c.name(p.Member))
		return true
	})
}

func (c *snapshotBuilder) snapshot(now time.Time, all map[string]pollResult) *snapshot {
	self := c.page.node.System().Address()
	s := &snapshot{
		At: now, Cluster: c.page.reporter.Cluster(), Epoch: c.view.Epoch, Self: self, Client: c.client(self),
		Members: []survey.Member{}, Changes: c.changes,
		Each: 1 << c.moves.level, Twice: len(c.moves.duplicates), level: c.moves.level,
		samples: make(map[string]*sample), events: c.timeline.events, points: c.rates.points,
	}
	for address, l := range c.links {
		s.Links = append(s.Links, l.link)
		if c.client(address) {
			continue
		}
		in, _ := c.view.At(address)
		m := survey.NewMember(address, in, all[address].Response, now)
		m.Colour, m.Rate = l.color, c.rates.each[address]
		if sample := all[address].sample; sample != nil {
			m.Sample = sample.version<<6 | uint64(c.moves.level)
			s.samples[address] = sample
			s.Names = s.Names || sample.names != nil
		}
		if !l.lastServed.IsZero() && !all[address].Serving(now) {
			m.Idle = now.Sub(l.lastServed)
		}
		if m.Answers && m.Status != "out" { // a removed member's identities are counted on their new hosts
			s.Identities += m.Identities
		}
		s.Members = append(s.Members, m)
	}
	slices.SortFunc(s.Members, func(a, b survey.Member) int {
		return cmp.Or(display.CompareNames(a.Name, b.Name), cmp.Compare(a.Address, b.Address))
	})
	var last survey.Point
	if n := len(c.rates.points); n > 0 {
		last = c.rates.points[n-1]
	}
	s.Verdict = survey.Judge(s.Members, s.Twice, last)
	s.encode()
	return s
}
