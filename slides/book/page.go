package book

import (
	"html/template"
	"net/url"
	"path"
	"slices"
	"strings"

	"github.com/protocluster/workshop/cmd/workshop/route"
)

// A page shows one file or directory. Its exported fields and methods are for the templates.
type page struct {
	Name, Title    string
	Anchor         string // the ID of the title, if any
	Root           string // the relative URL of the site: empty, or ending in a slash
	Contents       []group
	Live           bool
	Lesson         *lesson // nil unless it is a lesson's README
	Source         bool    // the body is a source file
	Body           template.HTML
	Outline        []section
	Rounds         []link // the headings from its first round to its last
	Parents        []link // the directories that contain it, unless it is Markdown
	Files          []link
	Previous, Next *link
	Offers         []link // the optional lessons and tracks that Next passes over

	site *site
}

type link struct{ Title, URL string }

// A section is a second-level heading, with the rounds below it.
type section struct {
	link
	Rounds []link
}

func (s *site) newPage(name string) *page {
	return &page{
		Name:     name,
		Title:    path.Base(name),
		Root:     strings.Repeat("../", strings.Count(s.address(name), "/")),
		Contents: s.reading().contents,
		Live:     s.live,
		Lesson:   s.find(func(l *lesson) bool { return l.readme() == name }),
		site:     s,
	}
}

// URL returns the URL, as seen from p, of the page for the named file or directory.
func (p *page) URL(name string) string {
	if hidden(name) {
		return repository + escape(name)
	}
	return p.refer(p.site.address(name))
}

// refer returns the URL of an address as seen from p, and records that the site needs it.
func (p *page) refer(address string) string {
	p.site.linked[address] = true
	return p.Root + escape(address)
}

func escape(name string) string { return (&url.URL{Path: name}).EscapedPath() }

// fill reads the page's file or directory.
func (p *page) fill() (err error) {
	if path.Ext(p.Name) == ".md" && p.site.files.isFile(p.Name) {
		return p.fillText()
	}
	for dir := path.Dir(p.Name); dir != "."; dir = path.Dir(dir) {
		p.Parents = slices.Insert(p.Parents, 0, p.browse(dir))
	}
	switch {
	case p.site.files.isDir(p.Name):
		p.list(p.Name)
	case isImage(p.Name):
		p.Body = trusted(`<img alt="" src="` + template.HTMLEscapeString(p.refer(p.Name)) + `">`)
	case p.site.isInteractive(p.Name):
		p.Body = trusted(p.frame(p.Name))
	default:
		p.Source = true
		p.Body, err = listing(p.site.files, p.Name)
	}
	return err
}

func (p *page) fillText() error {
	if path.Base(p.Name) == readme {
		p.list(path.Dir(p.Name))
	}
	d, err := p.parse(p.Name)
	if err != nil {
		return err
	}
	if stop := p.site.stopAt(p.Name); stop != nil {
		d.dropPager()
		p.follow(stop)
	} else {
		d.takePager()
	}
	if path.Base(p.Name) == hints {
		d.fold()
	}
	if name := path.Join(path.Dir(p.Name), hints); p.Lesson != nil && p.site.files.isFile(name) {
		if err := d.addHints(name); err != nil {
			return err
		}
	}
	d.takeHeadings()
	p.Body, err = d.html()
	return err
}

// dropPager removes the last line of a page of the course, which knows only a newcomer's route.
func (d *document) dropPager() {
	if last := d.root.LastChild(); last != nil && strings.HasPrefix(d.plain(last), "Previous: ") {
		d.root.RemoveChild(last)
	}
}

// follow links the page to its neighbors on the reader's route.
func (p *page) follow(stop *route.Stop) {
	r := p.site.reading().route
	to := func(s *route.Stop) *link {
		if s == nil || !p.site.files.isFile(p.site.pageOf(s)) {
			return nil
		}
		return &link{s.Title, p.URL(p.site.pageOf(s))}
	}
	p.Previous, p.Next = to(r.Previous(stop)), to(r.Next(stop))
	for _, offer := range r.Offers(stop) {
		if l := to(offer); l != nil {
			p.Offers = append(p.Offers, *l)
		}
	}
}

// Unfolds reports whether g is the first group of the contents that p belongs to.
func (p *page) Unfolds(g group) bool {
	i := slices.IndexFunc(p.Contents, func(g group) bool { return g.contains(p.Name) })
	return i >= 0 && p.Contents[i].Title == g.Title
}

func (p *page) list(dir string) {
	for _, name := range p.site.files.list(dir) {
		if name != p.Name {
			p.Files = append(p.Files, p.browse(name))
		}
	}
}

// browse returns a link for moving through directories. Such links reach the whole repository, so
// an export follows only those to the exercises and their solutions.
func (p *page) browse(name string) link {
	l := link{Title: path.Base(name), URL: repository + escape(name)}
	if p.site.files.isDir(name) {
		l.Title += "/"
	}
	within := func(dir string) bool { return strings.HasPrefix(name+"/", dir+"/") }
	owner := p.site.find(func(l *lesson) bool { return within("chapters/"+l.text) || within("chapters/"+l.code) })
	if p.Live || owner != nil || within("solutions") {
		l.URL = p.URL(name)
	}
	return l
}

// frame returns the HTML that embeds the named interactive figure.
func (p *page) frame(name string) string {
	if name == game {
		return p.gameFrame()
	}
	return `<div class="interactive"><iframe title="Interactive figure" sandbox="allow-scripts" src="` +
		template.HTMLEscapeString(p.refer(name)) + `"></iframe></div>`
}
