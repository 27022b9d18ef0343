package book

import (
	"html/template"
	"net/url"
	"path"
	"slices"
	"strings"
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
	Outline        []link // its sections
	Parents        []link // the directories that contain it, unless it is Markdown
	Files          []link
	Previous, Next *link

	site *site
}

type link struct{ Title, URL string }

func (s *site) newPage(name string) *page {
	return &page{
		Name:     name,
		Title:    path.Base(name),
		Root:     strings.Repeat("../", strings.Count(s.address(name), "/")),
		Contents: s.contents,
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
		p.Body, err = listing(p.site.files, p.Name, "L")
	}
	return err
}

func (p *page) fillText() error {
	order := p.site.order()
	i := slices.IndexFunc(order, func(e entry) bool { return e.Name == p.Name })
	if i > 0 {
		p.Previous = &link{order[i-1].Title, p.URL(order[i-1].Name)}
	}
	if i >= 0 && i+1 < len(order) {
		p.Next = &link{order[i+1].Title, p.URL(order[i+1].Name)}
	}
	if path.Base(p.Name) == readme {
		p.list(path.Dir(p.Name))
	}
	d, err := p.parse(p.Name)
	if err != nil {
		return err
	}
	d.takePager()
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
	return `<div class="interactive"><iframe title="Interactive figure" sandbox="allow-scripts" src="` +
		template.HTMLEscapeString(p.refer(name)) + `"></iframe></div>`
}
