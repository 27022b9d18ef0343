package book

import (
	"encoding/json"
	"fmt"
	"maps"
	"path"
	"slices"
	"strings"

	"github.com/yuin/goldmark/v2/ast"
)

// A passage is the text under one heading, which is the unit of search.
type passage struct {
	URL     string `json:"url"`
	Page    string `json:"page"`
	Heading string `json:"heading"`
	Text    string `json:"text"`
}

// index returns the passages of all the Markdown files that links lead to, except for hints.
// It is a script rather than JSON, so that an export also works from a file: URL.
func (s *site) index() ([]byte, error) {
	var all []passage
	err := s.crawl(func(address string) error {
		name, _ := s.name(address)
		if path.Ext(name) != ".md" || path.Base(name) == hints {
			return nil
		}
		d, err := s.newPage(name).parse(name)
		if err == nil {
			all = append(all, d.passages(escape(address))...)
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	data, err := json.Marshal(all)
	return fmt.Appendf(nil, "window.passages = %s;\n", data), err
}

// crawl calls visit once for each address in the table of contents, and for each that the visits link to.
func (s *site) crawl(visit func(address string) error) error {
	for _, e := range s.order() {
		s.linked[Address(e.Name)] = true
	}
	for seen := map[string]bool{}; len(seen) < len(s.linked); {
		for _, address := range slices.Sorted(maps.Keys(s.linked)) {
			if seen[address] {
				continue
			}
			seen[address] = true
			if err := visit(address); err != nil {
				return err
			}
		}
	}
	return nil
}

// passages splits the document at its headings. It leaves out folded text, which gives answers away.
func (d *document) passages(url string) []passage {
	d.takeHeadings()
	d.dropPager()
	d.takePager()
	all := []passage{{URL: url, Page: d.page.Title}}
	folds := 0
	for n := d.root.FirstChild(); n != nil; n = n.NextSibling() {
		if block, ok := n.(*ast.HTMLBlock); ok {
			raw := block.Value.Str(d.source)
			folds += strings.Count(raw, "<details") - strings.Count(raw, "</details")
		}
		if folds > 0 {
			continue
		}
		if h, ok := n.(*ast.Heading); ok {
			all = append(all, passage{URL: url + fragment(h), Page: d.page.Title, Heading: d.plain(h)})
		} else {
			all[len(all)-1].Text += d.plain(n) + " "
		}
	}
	return all
}
