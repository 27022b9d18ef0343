package slides

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestHandler(t *testing.T) {
	server := httptest.NewServer(Handler("."))
	defer server.Close()
	index, titles := get(t, server.URL, http.StatusOK), map[string]string{
		"half-day": "Half day", "one-day": "One day", "two-days-day-1": "Two days: day 1", "two-days-day-2": "Two days: day 2",
		"capstone-day": "Capstone day",
	}
	for _, c := range course(t).Chapters {
		titles[c.Dir] = c.Title
	}
	for name, title := range titles {
		if !strings.Contains(index, `href="`+name+`.slide"`) {
			t.Errorf("the index has no link to %s", name)
		}
		page := get(t, server.URL+"/"+name+".slide", http.StatusOK)
		for _, want := range []string{"<title>" + title, `<figure class="code`, `class="line hl"`, "<svg", "min. "} {
			if !strings.Contains(page, want) {
				t.Errorf("%s does not contain %q", name, want)
			}
		}
	}
	for _, path := range []string{"/chapter9.slide", "/go.mod", "/..%2Fslides%2Fchapter1.slide"} {
		get(t, server.URL+path, http.StatusNotFound)
	}
}

func TestHandler_NumbersChaptersLikeTheirExercises(t *testing.T) {
	server := httptest.NewServer(Handler("."))
	defer server.Close()
	list := regexp.MustCompile(`<ol>.*</ol>`).FindString(get(t, server.URL, http.StatusOK))
	var got, want []string
	for i, link := range regexp.MustCompile(`href="(\w+)\.slide"`).FindAllStringSubmatch(list, -1) {
		got = append(got, fmt.Sprint(i+1, " ", link[1]))
	}
	for _, c := range course(t).Chapters {
		number, _, _ := strings.Cut(c.Exercises[0].ID, ".")
		want = append(want, number+" "+c.Dir)
	}
	if !slices.Equal(got, want) {
		t.Errorf("the index lists %q, want %q", got, want)
	}
}

func get(t testing.TB, url string, status int) string {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err != nil || response.StatusCode != status {
		t.Fatalf("GET %s = %s, %v; want %d\n%s", url, response.Status, err, status, body)
	}
	return string(body)
}

func TestHandler_HidesPartsOfTrace(t *testing.T) {
	server := httptest.NewServer(Handler("."))
	defer server.Close()
	page := get(t, server.URL+"/traces/failover.json/without/store,lease", http.StatusOK)
	parts := map[string]bool{`"text":"killed"`: true, `"lane":"store"`: false, `"to":"store"`: false, `"kind":"lease"`: false}
	for part, want := range parts {
		if got := strings.Contains(page, part); got != want {
			t.Errorf("the page contains %s: %v, want %v", part, got, want)
		}
	}
}
