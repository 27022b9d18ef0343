package course_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
)

const good = `{"id": "4", "title": "Clusters", "exercises": [
	{"id": "4.1", "dir": "01_kinds", "title": "Kinds", "objective": "A promise.", "minutes": 20, "level": "core",
	 "tests": ["TestA"], "wrong": [{"misconception": "last-one-wins", "test": "TestA"}]},
	{"id": "4.2", "dir": "02_members", "title": "Members", "objective": "A view.", "minutes": 20, "level": "core", "draft": true},
	{"id": "4.11", "dir": "11_lab", "title": "Lab", "objective": "All.", "minutes": 20, "level": "lab", "needs": ["4.1"], "tests": ["TestB"]}
]}`

// write creates a course with one chapter, whose manifest is text.
func write(t testing.TB, text string) (root string) {
	t.Helper()
	root = t.TempDir()
	chapters := filepath.Join(root, "chapters")
	require.NoError(t, os.MkdirAll(filepath.Join(chapters, "chapter4"), 0o755))
	require.NoError(t, os.WriteFile(filepath.Join(chapters, "workshop.json"), []byte(`{"chapters": ["chapter4"]}`), 0o600))
	require.NoError(t, os.WriteFile(filepath.Join(chapters, "chapter4", course.Contents), []byte(text), 0o600))
	return root
}

func TestLoad(t *testing.T) {
	root := write(t, good)
	c, err := course.Load(root)
	if err != nil {
		t.Fatal(err)
	}
	var ids []string
	for _, e := range c.Exercises() {
		ids = append(ids, e.ID)
	}
	if got := strings.Join(ids, " "); got != "4.1 4.11" {
		t.Errorf("exercises = %s, want 4.1 4.11 and no draft", got)
	}
	e := c.Exercises()[0]
	if e.Package() != "kinds" || e.LearnerDir() != "chapters/chapter4/01_kinds" || e.TestDir() != "exercises_test/chapter4/01_kinds" ||
		e.IncorrectDir("x") != "exercises_test/testdata/wrong/chapter4/01_kinds/x" || e.Path("a/b") != filepath.Join(c.Root, "a", "b") {
		t.Errorf("package %q, directories %q, %q, %q, %q", e.Package(), e.LearnerDir(), e.TestDir(), e.IncorrectDir("x"), e.Path("a/b"))
	}
	if !e.HasCode() || c.Exercises()[1].HasCode() {
		t.Error("HasCode must be false for a lab and true otherwise")
	}
}

func TestLoad_ReportsAllErrors(t *testing.T) {
	_, err := course.Load(write(t, `{"id": "4", "exercises": [
		{"id": "5.1", "dir": "01_a", "title": "A", "objective": "A.", "minutes": 1, "level": "core", "draft": true},
		{"id": "4.2", "dir": "03_b", "title": "B", "objective": "B.", "minutes": 1, "level": "core", "draft": true},
		{"id": "4.3", "dir": "03_c", "level": "easy", "needs": ["4.9"], "wrong": [{"misconception": "m", "test": "TestM"}]}]}`))
	if err == nil {
		t.Fatal("Load accepted an invalid manifest")
	}
	for _, want := range []string{
		`"5.1": ID must start with the chapter's ID, "4"`, `"4.2": directory is "03_b", want 02_package`, `"4.3": unknown level "easy"`,
		"title, objective and minutes are required", `needs "4.9"`, "no tests listed", `"m" should fail "TestM"`,
	} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("error does not contain %s:\n%v", want, err)
		}
	}
	_, err = course.Load(write(t, `{"lessons": []}`))
	require.ErrorContains(t, err, `chapters/chapter4/exercises.json: json: unknown field "lessons"`)

	root := write(t, good)
	require.NoError(t, os.WriteFile(filepath.Join(root, filepath.FromSlash(course.Manifest)), []byte(`{"chapters": ["chapter5"]}`), 0o600))
	_, err = course.Load(root)
	require.ErrorContains(t, err, "chapter5", "the error should name the chapter that has no manifest")
}

func TestExercise_AcceptsAnyName(t *testing.T) {
	c, err := course.Load(write(t, good))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"4.1", "01_kinds", "kinds", "Kinds", "chapters/chapter4/01_kinds", "./chapters/chapter4/01_kinds/"} {
		if e, err := c.Exercise(name); err != nil || e.ID != "4.1" {
			t.Errorf("Exercise(%q) = %v, %v, want 4.1", name, e, err)
		}
	}
	if _, err := c.Exercise("4.7"); err == nil || !strings.Contains(err.Error(), "kinds, lab") {
		t.Errorf("error = %v, want it to list the exercises", err)
	}
	if _, err := c.Exercise("4.2"); err == nil || !strings.Contains(err.Error(), "still a draft") {
		t.Errorf("error = %v, want it to report that 4.2 is a draft", err)
	}
}

func TestFind(t *testing.T) {
	root := write(t, good)
	below := filepath.Join(root, "chapters", "deep")
	if err := os.Mkdir(below, 0o755); err != nil {
		t.Fatal(err)
	}
	got, err := course.Find(below)
	if same, _ := filepath.EvalSymlinks(root); err != nil || got != root && got != same {
		t.Errorf("Find = %q, %v, want %q", got, err, root)
	}
	if _, err := course.Find(t.TempDir()); !errors.Is(err, course.ErrNoCourse) {
		t.Errorf("Find outside the workshop = %v, want ErrNoCourse", err)
	}
}

func TestRepository_ManifestIsValid(t *testing.T) {
	c, err := course.Load("../../../..")
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range c.Exercises() {
		most := 60
		if e.Level == course.Stretch { // an open challenge can't be split, and no agenda depends on it
			most = 120
		}
		if e.Minutes > most {
			t.Errorf("%s takes %d minutes, want at most %d; consider splitting it", e.ID, e.Minutes, most)
		}
	}
}
