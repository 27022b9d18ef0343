package wiring_test

import (
	"slices"
	"testing"
	"time"

	wiring "github.com/protocluster/workshop/chapters/chapter4/20_wiring"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// laterSituations has those that can follow a member's first view.
var laterSituations = slices.DeleteFunc(slices.Clone(situations), func(s situation) bool { return s.view == noView })

func TestMember_FollowsAllRules(t *testing.T) {
	story.Model(t, 20, "A member follows all the rules, in any order of events.", func(play *story.Play) []story.Move {
		p := playPuppet(play)
		if story.Pick(play, false, false, true) {
			p.see(noView)
		}

		return []story.Move{
			{Weight: 3, Do: func() { p.call(story.Pick(play, 0, 0, 5*time.Millisecond, 1100*time.Millisecond, time.Minute)) }},
			{Weight: 12, Do: func() {
				if c := p.pickCall(play); c != nil && p.awaitStep(c) {
					p.answer(c, pickOutcome(play, c))
				}
			}},
			{Weight: 1, Do: func() {
				if c := p.pickCall(play); c != nil {
					p.giveUp(c)
				}
			}},
			{Weight: 2, Do: func() {
				p.wait(story.Pick(play, 300*time.Millisecond, time.Millisecond, 2*time.Second, 40*time.Second))
			}},
			{Weight: 1, Do: func() { p.enter(story.Pick(play, laterSituations...)) }},
			{Weight: 4, Do: func() { p.try(pickTrial(play)) }},
		}
	})
}

func TestCall_HasNoLimitOfItsOwn(t *testing.T) {
	advice := story.Failure{Lesson: "A call must keep trying until ctx is done, and no pause may grow beyond a second. " +
		"Check for a limit on the attempts or the time, and for a backoff without a maximum."}
	story.Script(t, "A call outlasts any number of refusals, and any wait for its reply.", advice, func(play *story.Play) {
		p := playPuppet(play)
		c := p.call(0)
		for _, attempt := range [][]outcome{{gated}, {found, unreachable}, {found, stopped}} {
			play.Repeat(1100, func(int) { p.answer(c, attempt...) })
		}
		for _, o := range []outcome{lost, found, stopped, found, hello} {
			p.awaitStep(c)
			p.wait(24 * time.Hour)
			p.answer(c, o)
		}

		p.see(noView)
		c = p.call(0)
		p.wait(6 * time.Minute)
		p.see(hosted)
		p.answer(c, found, hello)
	})
}

func playPuppet(play *story.Play) *puppet {
	p := newPuppet(play.Ctx)
	play.Cleanup(p.end)
	p.note = play.Note
	p.spawn = play.Go
	p.report = func(f story.Failure, stub error) {
		play.Implemented(stub)
		play.Fail(f.Read, f.Got, f.Want, "%s", f.Happened)
	}
	return p
}

// pickCall returns a call that has not returned, or nil.
func (p *puppet) pickCall(play *story.Play) *call {
	p.mu.Lock()
	defer p.mu.Unlock()
	open := slices.DeleteFunc(slices.Clone(p.calls), func(c *call) bool { return c.returned })
	if len(open) == 0 {
		return nil
	}
	return story.Pick(play, open...)
}

// pickOutcome returns an outcome for the Locate or the Send that c is in.
func pickOutcome(play *story.Play, c *call) (o outcome) {
	if c.last == locating {
		failed := outcome{err: story.Pick(play, anyError...)}
		o = story.Pick(play, found, found, failed)
	} else {
		text := story.Pick(play, texts...)
		replied, refused := outcome{reply: wiring.Reply{Message: text}}, outcome{reply: wiring.Reply{Refusal: text}}
		undelivered, inDoubt := outcome{err: story.Pick(play, undeliverable...)}, outcome{err: story.Pick(play, doubtful...)}
		o = story.Pick(play, replied, refused, refused, undelivered, undelivered, inDoubt)
	}
	o.givesUp = story.Pick(play, false, false, false, false, false, true)
	return o
}

func pickTrial(play *story.Play) trial {
	t := trial{
		method: story.Pick(play, receive, start, check),
		id:     user(story.Pick(play, 1, 2)),
		before: story.Pick(play, none, none, none, moved, expired, gateClosed, ownerless, restarted),
		after:  story.Pick(play, none, moved, expired, gateClosed),
		reply:  story.Pick(play, texts...),
	}
	if t.method == start {
		t.startErr = story.Pick(play, nil, nil, errLost)
	}
	return t
}
