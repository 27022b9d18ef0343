package slides

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	text "text/template"

	"golang.org/x/image/font/gofont/gobold"
	"golang.org/x/image/font/gofont/gomono"
	"golang.org/x/image/font/gofont/goregular"
	"golang.org/x/tools/present"
)

// Handler returns a handler that serves each deck of [ReadAll] at /NAME.slide, and a list of
// them at /. It rereads the files for every request, so edits appear on reload.
func Handler(dir string) http.Handler {
	mux := http.NewServeMux()
	files := http.FileServer(http.Dir(dir))
	mux.Handle("GET /theme/", files)
	mux.Handle("GET /figures/", files)
	for name, font := range map[string][]byte{"regular": goregular.TTF, "bold": gobold.TTF, "mono": gomono.TTF} {
		mux.HandleFunc("GET /fonts/"+name+".ttf", func(w http.ResponseWriter, _ *http.Request) { _, _ = w.Write(font) })
	}
	mux.HandleFunc("GET /traces/{name}", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, renderTrace(w, dir, r.PathValue("name"), nil))
	})
	mux.HandleFunc("GET /traces/{name}/without/{hidden}", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, renderTrace(w, dir, r.PathValue("name"), strings.Split(r.PathValue("hidden"), ",")))
	})
	mux.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		decks, err := ReadAll(dir)
		if err == nil {
			err = render(w, dir, "index", decks)
		}
		writeError(w, err)
	})
	mux.HandleFunc("GET /{deck}", func(w http.ResponseWriter, r *http.Request) {
		name := r.PathValue("deck")
		if filepath.Ext(name) != ".slide" || filepath.Base(name) != name {
			http.NotFound(w, r)
			return
		}
		deck, err := readNamed(dir, name)
		if err == nil {
			err = render(w, dir, "deck", deck)
		}
		writeError(w, err)
	})
	return mux
}

// readNamed returns the deck that is served under name.
func readNamed(dir, name string) (*Deck, error) {
	if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
		return Read(filepath.Join(dir, name)) // A mistake in another deck must not break this one.
	}
	decks, err := ReadAll(dir)
	if err != nil {
		return nil, err
	}
	if i := slices.IndexFunc(decks, func(d *Deck) bool { return filepath.Base(d.File) == name }); i >= 0 {
		return decks[i], decks[i].Err
	}
	return nil, fmt.Errorf("slides: %s: %w", name, fs.ErrNotExist)
}

// renderTrace writes the trace viewer's page for the named file in the directory traces.
// It leaves out the hidden lanes and kinds of event.
func renderTrace(w http.ResponseWriter, dir, name string, hidden []string) error {
	data, err := fs.ReadFile(os.DirFS(filepath.Join(dir, "traces")), name)
	if err == nil && len(hidden) > 0 {
		data, err = without(data, hidden)
	}
	if err != nil {
		return err
	}
	viewer, err := text.ParseFS(os.DirFS(filepath.Join(dir, "..")), "internal/trace/viewer/*")
	if err != nil {
		return fmt.Errorf("slides: %w", err)
	}
	return viewer.ExecuteTemplate(w, "viewer.html", string(data))
}

// without removes from a trace the events whose kind, lane or destination is hidden.
func without(data []byte, hidden []string) ([]byte, error) {
	var trace map[string]any
	if err := json.Unmarshal(data, &trace); err != nil {
		return nil, fmt.Errorf("slides: %w", err)
	}
	events, _ := trace["events"].([]any)
	trace["events"] = slices.DeleteFunc(events, func(event any) bool {
		e, _ := event.(map[string]any)
		return slices.ContainsFunc(hidden, func(name string) bool { return e["kind"] == name || e["lane"] == name || e["to"] == name })
	})
	return json.Marshal(trace)
}

// writeError responds with err, unless it is nil.
func writeError(w http.ResponseWriter, err error) {
	switch {
	case errors.Is(err, fs.ErrNotExist):
		http.Error(w, err.Error(), http.StatusNotFound)
	case err != nil:
		http.Error(w, err.Error(), http.StatusInternalServerError)
	}
}

// render executes the named template of the theme. It writes nothing if that fails.
func render[T *Deck | []*Deck](w http.ResponseWriter, dir, name string, data T) error {
	t, err := template.New("").Funcs(template.FuncMap{
		"base":      filepath.Base,
		"excerpt":   newExcerpt,
		"agenda":    func(d *Deck) bool { return d.agenda },
		"interlude": func(s Slide) bool { return s.interlude },
		// Figures are inlined so that they can use the theme's fonts.
		"figure": func(image present.Image) (template.HTML, error) {
			svg, err := fs.ReadFile(os.DirFS(dir), image.URL)
			return template.HTML(svg), err //nolint:gosec // Figures are part of the repository.
		},
	}).ParseFiles(filepath.Join(dir, "theme", "deck.html"))
	if err != nil {
		return fmt.Errorf("slides: %w", err)
	}
	var page bytes.Buffer
	if err := t.ExecuteTemplate(&page, name, data); err != nil {
		return fmt.Errorf("slides: %w", err)
	}
	_, _ = page.WriteTo(w) // A failed write means that the browser has disconnected.
	return nil
}
