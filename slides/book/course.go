package book

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// The files of a lesson's text.
const (
	readme = "README.md"
	hints  = "HINTS.md"
)

// A course is what the book needs from the manifests, which the workshop command validates.
type course struct {
	lessons  []*lesson
	contents []group
}

type chapter struct {
	ID, Title, Project string
	Sections           []struct{ First, Title string }
	Exercises          []*lesson
}

type lesson struct {
	ID, Dir, Title, Level string
	Draft, Separate       bool

	Name string `json:"-"` // as the workshop command accepts it from any chapter
	text string // the directory of its README, relative to chapters
	code string // the directory of its code, relative to chapters, or "" if there is none to write
}

// A group is a chapter in the table of contents. Its first entry is the chapter's own page.
type group struct {
	Title   string
	Entries []entry
}

// An entry is a page in the table of contents.
type entry struct {
	Title, Name string
	Part        string // the heading of the part that starts here, if any
	ID          string // empty unless it is a lesson
	Step        int    // 0 unless it is a required lesson
}

func readCourse(files tree) (*course, error) {
	var manifest struct{ Chapters []string }
	if err := files.decode("chapters/workshop.json", &manifest); err != nil {
		return nil, fmt.Errorf("book: expected a clone of the workshop: %w", err)
	}
	c := &course{contents: []group{{Entries: []entry{{Title: "Welcome", Name: readme}}}}}
	for _, dir := range manifest.Chapters {
		var ch chapter
		if err := files.decode(path.Join("chapters", dir, "exercises.json"), &ch); err != nil {
			return nil, fmt.Errorf("book: %w", err)
		}
		c.add(dir, ch)
	}
	c.contents = append(c.contents, group{Entries: []entry{
		{Title: "Glossary", Name: "chapters/GLOSSARY.md"},
		{Title: "The library's manual", Name: "docs/README.md"},
	}})
	for i, g := range c.contents {
		c.contents[i].Entries = slices.DeleteFunc(g.Entries, func(e entry) bool { return !files.isFile(e.Name) })
	}
	uses := map[string]int{}
	for _, l := range c.lessons {
		uses[l.Name]++
	}
	for _, l := range c.lessons {
		if uses[l.Name] > 1 {
			l.Name = path.Join(path.Dir(l.text), l.Name)
		}
	}
	return c, nil
}

// add appends the chapter in the directory chapters/dir.
func (c *course) add(dir string, ch chapter) {
	g := group{Title: ch.Title, Entries: []entry{{Title: "Introduction", Name: path.Join("chapters", dir, readme)}}}
	if ch.Project == "" {
		g.Title = ch.ID + ". " + ch.Title
	}
	steps := 0
	for _, l := range slices.DeleteFunc(ch.Exercises, func(l *lesson) bool { return l.Draft }) {
		_, l.Name, _ = strings.Cut(l.Dir, "_")
		l.text = path.Join(dir, l.Dir)
		if ch.Project != "" && !l.Separate {
			l.code = path.Join(dir, ch.Project)
		} else if l.Level != "lab" {
			l.code = l.text
		}
		e := entry{Title: l.Title, Name: l.readme(), ID: l.ID}
		for i, section := range ch.Sections {
			if section.First == l.ID {
				e.Part = fmt.Sprintf("Part %d: %s", i+1, section.Title)
				steps = 0
			}
		}
		if l.Level != "stretch" {
			steps++
			e.Step = steps
		}
		c.lessons = append(c.lessons, l)
		g.Entries = append(g.Entries, e)
	}
	g.Entries = append(g.Entries,
		entry{Title: "The wallet lab", Name: path.Join("chapters", dir, "walletlab", readme), Part: "See also"},
		entry{Title: "Reference", Name: path.Join("chapters", dir, "REFERENCE.md")})
	c.contents = append(c.contents, g)
}

// find returns the first lesson that matches, or nil.
func (c *course) find(match func(*lesson) bool) *lesson {
	if i := slices.IndexFunc(c.lessons, match); i >= 0 {
		return c.lessons[i]
	}
	return nil
}

// order returns the table of contents as one list, in which a chapter's page has the chapter's title.
func (c *course) order() []entry {
	var all []entry
	for _, g := range c.contents {
		for i, e := range g.Entries {
			if i == 0 && g.Title != "" {
				e.Title = g.Title
			}
			all = append(all, e)
		}
	}
	return all
}

func (l *lesson) readme() string { return path.Join("chapters", l.text, readme) }

// Contains reports whether the named file belongs to the chapter.
func (g group) Contains(name string) bool {
	return len(g.Entries) > 0 && strings.HasPrefix(name, path.Dir(g.Entries[0].Name)+"/")
}
