package book

import (
	"path"

	"github.com/protocluster/workshop/cmd/workshop/route"
)

// An ending is the end of a finished agenda, as one page shows it. Its exported fields and methods are for the templates.
type ending struct {
	*route.Ending

	page *page
}

// URL returns the URL of an exercise's lesson.
func (e *ending) URL(lesson *route.Exercise) string { return e.page.URL(lesson.Page()) }

// endingOn returns the ending of the learner's agenda as seen from p, or nil if they haven't finished one.
func (s *site) endingOn(p *page) *ending {
	end := s.reading().route.Ending()
	if end == nil {
		return nil
	}
	return &ending{Ending: end, page: p}
}

// Ending returns the ending if p is the welcome page, and the learner has nothing to continue with.
func (p *page) Ending() *ending {
	if p.Name != welcome {
		return nil
	}
	if _, continues := p.site.resume(); continues {
		return nil
	}
	return p.site.endingOn(p)
}

// EarlyEnding returns the ending for a learner without Docker, if p is the last page of their agenda before the Docker lab.
func (p *page) EarlyEnding() *ending {
	way := p.site.reading().route
	end, stops := way.EarlyEnding(), way.Stops()
	if end == nil || stops[len(stops)-2].Page != p.Name {
		return nil
	}
	return &ending{Ending: end, page: p}
}

// endingAfter returns the ending if l is the last stop of the agenda, or the one that the learner finished it with.
func (s *site) endingAfter(l *lesson) *ending {
	r := s.reading()
	stops := r.route.Stops()
	isLast := path.Dir(stops[len(stops)-1].Page) == path.Dir(l.readme())
	if !isLast && l.ID != r.learner.Place {
		return nil
	}
	return s.endingOn(s.newPage(l.readme()))
}
