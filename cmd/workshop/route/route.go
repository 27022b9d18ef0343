package route

import (
	"slices"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

// A Route is one learner's way through the course. It is immutable.
//
// On an agenda, it leads to the agenda's exercises and their labs; the slides replace the introductions. Otherwise it leads to
// the introductions, the required exercises, their labs and any track that the learner follows, and offers the rest on the way.
type Route struct {
	course   *Course
	learner  Learner
	onAgenda bool
	all      []*Stop // in the order of the course
	led      []*Stop // those that the learner is led to, in order
}

// New returns the route of a learner.
func New(c *Course, l Learner) *Route {
	agenda := lookUp(c, l.Agenda)
	r := &Route{course: c, learner: l, onAgenda: len(agenda) > 0}
	r.all = r.layOut()
	r.led = filter(r.all, func(s *Stop) bool {
		switch {
		case r.onAgenda:
			return s.Kind == Welcome
		case s.track() != nil:
			return !s.isStretch() && r.followsTrackOf(s.Chapter)
		}
		return s.Exercise == nil || r.Requires(s.Exercise)
	})
	for _, e := range agenda {
		r.led = append(r.led, filter(r.all, func(s *Stop) bool { return s.Exercise == e && (s.Kind != Lab || !r.OmitsLab(e)) })...)
	}
	return r
}

// OmitsLab reports whether e is on an agenda that leaves out the lab after it. The first run of a lab only shows
// what the exercises before its later runs repair, so it is pointless on an agenda that has none of them.
func (r *Route) OmitsLab(e *Exercise) bool {
	agenda := lookUp(r.course, r.learner.Agenda)
	if !slices.Contains(agenda, e) || !e.LeadsToLab() || r.LabAfter(e) != e.Lab {
		return false
	}
	runs := slices.DeleteFunc(slices.Clone(e.Chapter().Exercises), func(other *Exercise) bool {
		lab := r.LabAfter(other)
		return lab == nil || lab.Command != e.Lab.Command
	})
	onAgenda := func(other *Exercise) bool { return slices.Contains(agenda, other) }
	return len(runs) > 1 && runs[0] == e && !slices.ContainsFunc(runs[1:], onAgenda)
}

// lookUp returns the exercises with the given IDs, each once. It omits those that c lacks, because an instructor may have
// another version of the course.
func lookUp(c *Course, ids []string) []*Exercise {
	var exercises []*Exercise
	for _, id := range ids {
		if e, err := c.Exercise(id); err == nil && !slices.Contains(exercises, e) {
			exercises = append(exercises, e)
		}
	}
	return exercises
}

// find returns the exercise with the given ID, or nil.
func (r *Route) find(id string) *Exercise {
	for _, c := range r.course.Chapters {
		if i := slices.IndexFunc(c.Exercises, func(e *Exercise) bool { return e.ID == id }); i >= 0 {
			return c.Exercises[i]
		}
	}
	return nil
}

// followsTrackOf reports whether the learner has begun the track of c, and has not left it for a later chapter.
func (r *Route) followsTrackOf(c *Chapter) bool {
	begun := slices.ContainsFunc(c.Exercises, func(e *Exercise) bool {
		return e.InTrack() && e.Level != course.Stretch && r.learner.hasWorkedOn(e)
	})
	isHere := slices.ContainsFunc(c.Exercises, func(e *Exercise) bool { return e.ID == r.learner.Tested })
	later := r.course.Chapters[slices.Index(r.course.Chapters, c)+1:]
	wentOn := slices.ContainsFunc(later, func(c *Chapter) bool { return slices.ContainsFunc(c.Exercises, r.learner.hasWorkedOn) })
	return begun && (isHere || !wentOn)
}

// Requires reports whether the whole course is incomplete without e. A learner who had finished a chapter before e became required
// need not go back to it.
func (r *Route) Requires(e *Exercise) bool {
	return e.Level != course.Stretch && !e.InTrack() && !r.Waives(e)
}

// Waives reports whether the learner had already passed e.WaivedBy when e became required.
func (r *Route) Waives(e *Exercise) bool {
	waiver, passed := r.learner.Passes[e.WaivedBy]
	return passed && (!waiver.Recent || waiver.Edition < e.RequiredSince)
}

// OnAgenda reports whether r follows an agenda.
func (r *Route) OnAgenda() bool { return r.onAgenda }

// Exercises returns the exercises of the agenda, or else all exercises, in order.
func (r *Route) Exercises() []*Exercise {
	if r.onAgenda {
		return lookUp(r.course, r.learner.Agenda)
	}
	return r.course.Exercises()
}

// All returns every stop of the course, in the order of the course.
func (r *Route) All() []*Stop { return slices.Clone(r.all) }

// Stops returns the stops that r leads to, in order.
func (r *Route) Stops() []*Stop { return slices.Clone(r.led) }

// At returns the stop that has the given page, or nil.
func (r *Route) At(page string) *Stop {
	if i := slices.IndexFunc(r.all, func(s *Stop) bool { return s.Page == page }); i >= 0 {
		return r.all[i]
	}
	return nil
}

// LeadsTo reports whether s is one of [Route.Stops].
func (r *Route) LeadsTo(s *Stop) bool { return slices.Contains(r.led, s) }

// Next returns the stop after s, or nil at the end. From a stop that r doesn't lead to, it continues along that stop's track, if any,
// and then returns to the route. A detour skips nothing: it ends at the first open required exercise of its chapter, or at
// that exercise's introduction. While that exercise is open, Next passes over its chapter's track, or it would go in a circle.
func (r *Route) Next(s *Stop) *Stop {
	next := r.neighbor(s, +1)
	if s.track() == nil && r.entersDetour(next) {
		for track := next.track(); next != nil && next.track() == track; {
			next = r.neighbor(next, +1)
		}
	}
	staysOnTrack := next != nil && next.track() != nil && next.track() == s.track()
	if e := r.afterDetour(s.Exercise); e != nil && !staysOnTrack {
		return r.entrance(e)
	}
	return next
}

// entersDetour reports whether s, which may be nil, is on a track that ends with a return to an open required exercise.
func (r *Route) entersDetour(s *Stop) bool {
	return s != nil && s.track() != nil && slices.ContainsFunc(s.Chapter.Exercises, func(e *Exercise) bool {
		return e.Section() == s.track() && r.afterDetour(e) != nil && !r.onAgenda
	})
}

// Previous returns the stop before s on the route, or on the track of s. It returns nil at the start.
func (r *Route) Previous(s *Stop) *Stop { return r.neighbor(s, -1) }

func (r *Route) neighbor(from *Stop, step int) *Stop {
	order := r.all
	if r.LeadsTo(from) {
		order = r.led
	}
	for i := slices.Index(order, from) + step; i >= 0 && i < len(order); i += step {
		if s := order[i]; r.LeadsTo(s) || s.track() != nil && s.track() == from.track() && !s.isStretch() {
			return s
		}
	}
	return nil
}

// Offers returns the optional lessons and the introductions of the tracks that lie between from and the following stop. At the end
// of the main chapter, it adds the earlier tracks. An agenda offers nothing.
func (r *Route) Offers(from *Stop) []*Stop {
	if r.onAgenda {
		return nil
	}
	next, begin, end := r.neighbor(from, +1), slices.Index(r.all, from)+1, len(r.all)
	if next != nil {
		end = slices.Index(r.all, next)
	}
	offers := filter(r.all[begin:end], func(s *Stop) bool { return s.opensTrack() || s.Kind == Lesson && s.track() == from.track() })
	if from.track() == nil && r.entersDetour(next) {
		offers = append(offers, next)
	}
	onward := r.Next(from)
	leavesChapter := onward == nil || onward.Chapter != from.Chapter
	if from.Chapter != nil && from.Chapter.Main && leavesChapter {
		offers = append(offers, filter(r.all[:begin], (*Stop).opensTrack)...)
	}
	return offers
}

// Approach returns the introductions to read just before e, and what has been offered since the previous lesson or lab.
func (r *Route) Approach(e *Exercise) (introductions, offers []*Stop) {
	if r.onAgenda {
		return nil, nil
	}
	s := r.Previous(r.At(e.Page()))
	for ; s.Kind == Introduction; s = r.Previous(s) { // the welcome page precedes them all
		introductions = slices.Insert(introductions, 0, s)
		offers = append(r.Offers(s), offers...)
	}
	return introductions, filter(append(r.Offers(s), offers...), func(s *Stop) bool { return !slices.Contains(introductions, s) })
}

func filter(stops []*Stop, keep func(*Stop) bool) []*Stop {
	return slices.DeleteFunc(slices.Clone(stops), func(s *Stop) bool { return !keep(s) })
}
