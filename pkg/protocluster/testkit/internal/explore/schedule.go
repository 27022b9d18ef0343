package explore

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/protocluster/workshop/pkg/protocluster/cluster"
)

// A faultPoint is a step in the life of a message at which a fault can be injected.
type faultPoint string

const (
	beforeSend    faultPoint = "send"    // a client or a member is about to send a one-way message
	beforeCall    faultPoint = "call"    // a member is about to make a request
	beforeReceive faultPoint = "receive" // the handler is about to run
	afterHandler  faultPoint = "handled" // the handler of a one-way message or reminder has returned
	beforeLoad    faultPoint = "load"
	beforeSave    faultPoint = "save"
	afterSave     faultPoint = "saved" // the store has applied the change, but has not responded
	beforeReply   faultPoint = "reply"
	afterReply    faultPoint = "replied"

	beforeRequest  faultPoint = "request"  // a member is about to call an external system
	beforeResponse faultPoint = "response" // the system has executed the call, but has not responded
)

func (b faultPoint) external() bool { return b == beforeRequest || b == beforeResponse }

// An action is a kind of fault.
type action string

const (
	lose    action = "lose"      // drop the message, or the store's response
	kill    action = "kill"      // kill the member, and restart it later
	move    action = "move"      // make the member leave gracefully, and restart it later
	outage  action = "outage"    // take the store or an external system down
	suspend action = "pause"     // stop the member for longer than its lease
	isolate action = "partition" // cut the member off from all other nodes
	hold    action = "delay"     // hold up one handler or external call; tried only for Scenario.Outlast
)

func allActions() []action { return []action{lose, kill, move, outage, suspend, isolate, hold} }

// actions returns the faults that can be injected at b.
func (b faultPoint) actions() []action {
	return map[faultPoint][]action{
		beforeSend:    {lose},
		beforeCall:    {kill, isolate},
		beforeReceive: {kill, move, suspend, isolate, hold},
		afterHandler:  {kill},
		beforeLoad:    {outage},
		beforeSave:    {kill, outage, suspend},
		afterSave:     {lose, kill},
		beforeReply:   {lose},
		afterReply:    {kill, move},

		beforeRequest:  {lose, kill, outage, suspend, hold},
		beforeResponse: {lose, kill, suspend, hold},
	}[b]
}

// A point is the nth time that an identity reaches a fault point, on any member. Unlike a time
// or a position in the trace, it doesn't depend on how unrelated goroutines are scheduled.
type point struct {
	boundary faultPoint
	id       cluster.Identity // for beforeSend and beforeCall, the receiver; an external system has only a Kind
	n        int              // starts at 1
}

// An injection is a fault at a point.
type injection struct {
	action action
	at     point
	lasts  time.Duration // zero means faultTime
}

// String returns text such as "kill@saved:wallet/ada#2" or "pause@save:wallet/ada#1~10m6s", which needs no
// escaping within a shell's single quotes.
func (f injection) String() string {
	name := url.QueryEscape(f.at.id.Kind)
	if !f.at.boundary.external() {
		name += "/" + url.QueryEscape(f.at.id.Identity)
	}
	text := fmt.Sprintf("%s@%s:%s#%d", f.action, f.at.boundary, name, f.at.n)
	if f.lasts != 0 {
		text += "~" + f.lasts.String()
	}
	return text
}

// duration returns how long f lasts, unless its action is lose.
func (f injection) duration() time.Duration { return cmp.Or(f.lasts, faultTime) }

// placements returns every fault that can be injected at the given points, followed by those that outlast
// each timer.
func placements(points []point, timers []time.Duration) (all []injection) {
	add := func(actions []action, lasts time.Duration) {
		for _, a := range actions {
			for _, p := range points {
				if slices.Contains(p.boundary.actions(), a) {
					all = append(all, injection{a, p, lasts})
				}
			}
		}
	}
	add([]action{lose, kill, move, outage, suspend, isolate}, 0)
	for _, timer := range timers { // the actors of a member that has ended don't wait for it to return
		add([]action{hold, outage, suspend, isolate}, timer+faultTime)
	}
	return all
}

// A schedule determines one run of a scenario.
type schedule struct {
	order  uint64 // seeds the delays that order concurrent calls
	faults []injection
}

// String returns the schedule in the form that parseSchedule accepts.
func (s schedule) String() string {
	var parts []string
	if s.order != 0 || len(s.faults) == 0 {
		parts = append(parts, fmt.Sprint("order=", s.order))
	}
	for _, f := range s.faults {
		parts = append(parts, f.String())
	}
	return strings.Join(parts, ",")
}

var injectionSyntax = regexp.MustCompile(`^(\w+)@(\w+):([^/#]+)(?:/([^/#]*))?#([1-9]\d*)(?:~(.+))?$`)

func parseSchedule(text string) (s schedule, err error) {
	for part := range strings.SplitSeq(text, ",") {
		if digits, ok := strings.CutPrefix(part, "order="); ok {
			s.order, err = strconv.ParseUint(digits, 10, 64)
			if err != nil {
				return s, fmt.Errorf("the order in %q is not a number", part)
			}
			continue
		}
		m := injectionSyntax.FindStringSubmatch(part)
		if m == nil {
			return s, fmt.Errorf("%q does not have the form kill@saved:kind/identity#1", part)
		}
		kind, kindErr := url.QueryUnescape(m[3])
		identity, identityErr := url.QueryUnescape(m[4])
		n, numberErr := strconv.Atoi(m[5])
		f := injection{action: action(m[1]), at: point{faultPoint(m[2]), cluster.Identity{Kind: kind, Identity: identity}, n}}
		switch {
		case kindErr != nil || identityErr != nil || numberErr != nil || f.at.boundary.external() == strings.Contains(part, "/"):
			return s, fmt.Errorf("%q has an invalid identity or number", part)
		case !slices.Contains(f.at.boundary.actions(), f.action):
			return s, fmt.Errorf("there is no fault %q at %q", f.action, f.at.boundary)
		}
		if m[6] != "" {
			f.lasts, err = time.ParseDuration(m[6])
			if err != nil || f.lasts <= 0 || f.action == lose {
				return s, fmt.Errorf("%q has an invalid duration", part)
			}
		}
		s.faults = append(s.faults, f)
	}
	return s, nil
}
