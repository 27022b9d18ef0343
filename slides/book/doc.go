// Package book renders the course's Markdown files, and the files that they link to, as a web site.
//
// [Handler] serves a working copy together with the learner's progress, and never writes to it.
// [Export] writes a static site from the last commit. Neither shows a hidden file or follows a
// symbolic link. The package starts no goroutines.
//
// A name is the slash-separated path of a file, relative to the clone. An address is the path of a
// page, relative to the site. Links between pages are relative, so the site works under any prefix.
//
// Read site.go first, which maps addresses to pages, then page.go and markdown.go.
package book
