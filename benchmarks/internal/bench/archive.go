package bench

import (
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"slices"
	"strings"
)

// archived is the stored form of a Result.
type archived struct {
	Name, Date, Title string
	Growth            Growth
	Slices            int `json:",omitempty"`
	Metrics           []Metric
	Scores            []archivedScore
}

type archivedScore struct {
	Name    string
	Samples []Sample
	Err     string
}

// Archive merges results into a JSON file, replacing earlier results of the same
// workloads. It returns all results in the file, ordered by names. Workloads that are not
// in names come last, because they may have been measured on a machine that can run more.
// The results of the retired workloads are removed.
func Archive(file string, results []Result, names []string, retired ...string) ([]Result, error) {
	kept, err := load(file)
	if err != nil {
		return nil, err
	}
	kept = slices.DeleteFunc(kept, func(a archived) bool { return slices.Contains(retired, a.Name) })
	for _, r := range results {
		kept = slices.DeleteFunc(kept, func(a archived) bool { return a.Name == r.Workload.Name })
		kept = append(kept, r.archived())
	}
	place := func(a archived) int {
		if i := slices.Index(names, a.Name); i >= 0 {
			return i
		}
		return len(names)
	}
	slices.SortStableFunc(kept, func(a, b archived) int { return place(a) - place(b) })
	return resultsOf(kept), store(file, kept)
}

// store writes a JSON array with one workload on each line.
func store(file string, kept []archived) error {
	lines := make([]string, len(kept))
	for i, a := range kept {
		line, err := json.Marshal(a)
		if err != nil {
			return err
		}
		lines[i] = string(line)
	}
	return os.WriteFile(file, []byte("[\n"+strings.Join(lines, ",\n")+"\n]\n"), 0o644)
}

// Archived returns the results that [Archive] has written to file, or none if it doesn't exist.
func Archived(file string) ([]Result, error) {
	kept, err := load(file)
	return resultsOf(kept), err
}

func resultsOf(kept []archived) []Result {
	all := make([]Result, len(kept))
	for i, a := range kept {
		all[i] = a.result()
	}
	return all
}

func load(file string) (kept []archived, err error) {
	text, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &kept)
	}
	return kept, err
}

func (r Result) archived() archived {
	w := r.Workload
	a := archived{Name: w.Name, Date: r.Date, Title: w.Title, Growth: w.Growth, Slices: w.Slices, Metrics: w.Metrics}
	for _, s := range r.Scores {
		text := ""
		if s.Err != nil {
			text = s.Err.Error()
		}
		a.Scores = append(a.Scores, archivedScore{s.Name, s.Samples, text})
	}
	return a
}

func (a archived) result() Result {
	r := Result{Date: a.Date, Workload: Workload{Name: a.Name, Title: a.Title, Growth: a.Growth, Slices: a.Slices, Metrics: a.Metrics}}
	for _, s := range a.Scores {
		var err error
		if s.Err != "" {
			err = errors.New(s.Err)
		}
		r.Scores = append(r.Scores, Score{Name: s.Name, Samples: s.Samples, Err: err})
	}
	return r
}
