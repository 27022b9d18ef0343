package book

import (
	"bytes"
	"embed"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
)

// repository is where a link leads if the book leaves its target out.
const repository = "https://github.com/protocluster/workshop/blob/main/"

// The addresses of the book's own files.
const (
	stylesheet  = "_book/book.css"
	script      = "_book/book.js"
	gameScript  = "_book/game.js"
	searchIndex = "_book/index.js"
)

//go:embed theme
var theme embed.FS

var (
	templates = template.Must(template.ParseFS(theme, "theme/*.html")) //nolint:gochecknoglobals // It never changes.
	fontFaces = regexp.MustCompile(`@font-face \{.*?\}`)
	includes  = regexp.MustCompile(`<(?:link rel="stylesheet" href|script src)="([^"]+)">(?:</script>)?`)
)

// A site renders the pages of a tree. It is not safe for concurrent use.
type site struct {
	*course
	files  tree
	live   bool            // it is being served to a learner, rather than exported
	linked map[string]bool // the addresses that the pages rendered so far refer to
}

func newSite(files tree, live bool) (*site, error) {
	c, err := readCourse(files)
	if err != nil {
		return nil, err
	}
	return &site{course: c, files: files, live: live, linked: map[string]bool{}}, nil
}

// address returns the address of the page that shows the named file or directory.
func (s *site) address(name string) string {
	if name == readme && s.files.isFile(welcome) {
		return "README.html"
	}
	if s.files.isDir(name) {
		name = path.Join(name, readme)
	}
	return Address(name)
}

// Address returns the path of the page that shows the named file, relative to the root of the site.
func Address(name string) string {
	if name == welcome {
		return "index.html"
	}
	if path.Base(name) == readme {
		return path.Join(path.Dir(name), "index.html")
	}
	return strings.TrimSuffix(name, ".md") + ".html"
}

// name is the inverse of address. For a directory that has a README, it returns the README.
func (s *site) name(address string) (name string, ok bool) {
	dir := path.Dir(address)
	stem := strings.TrimSuffix(address, ".html")
	for _, name := range []string{welcome, path.Join(dir, readme), dir, stem + ".md", stem} {
		if s.files.stat(name) != nil && s.address(name) == address {
			return name, true
		}
	}
	return "", false
}

// render returns the contents of an address, or [fs.ErrNotExist].
func (s *site) render(address string) ([]byte, error) {
	switch {
	case address == stylesheet, address == script, address == gameScript:
		return theme.ReadFile("theme/" + path.Base(address))
	case address == searchIndex:
		return s.index()
	case isImage(address):
		return s.files.read(address)
	case s.isInteractive(address):
		return s.interactive(address)
	}
	name, ok := s.name(address)
	if !ok {
		return nil, fmt.Errorf("%s: %w", address, fs.ErrNotExist)
	}
	p := s.newPage(name)
	if err := p.fill(); err != nil {
		return nil, err
	}
	return execute("page", p)
}

func isImage(name string) bool {
	return slices.Contains([]string{".svg", ".png", ".jpg", ".gif"}, path.Ext(name))
}

// isInteractive reports whether name is an interactive figure. Any other HTML file is shown as source code.
func (s *site) isInteractive(name string) bool {
	return path.Dir(name) == "slides/figures" && path.Ext(name) == ".html" && s.files.isFile(name)
}

// interactive returns an interactive figure as a self-contained page, because its sandbox lets it load nothing.
func (s *site) interactive(name string) ([]byte, error) {
	figure, err := s.files.text(name)
	if err != nil {
		return nil, err
	}
	figure = includes.ReplaceAllStringFunc(figure, func(tag string) string {
		file := includes.FindStringSubmatch(tag)[1]
		text, missing := s.files.text(path.Join(path.Dir(name), file))
		err = errors.Join(err, missing)
		if path.Ext(file) == ".js" {
			return "<script>" + text + "</script>"
		}
		return "<style>" + fontFaces.ReplaceAllString(text, "") + "</style>"
	})
	return []byte(s.keepLinksInBook(name, figure)), err
}

func execute(name string, data any) ([]byte, error) {
	var out bytes.Buffer
	err := templates.ExecuteTemplate(&out, name, data)
	return out.Bytes(), err
}

// trusted marks the output of one of the book's renderers, which escape all text, as HTML.
func trusted(html string) template.HTML {
	return template.HTML(html)
}
