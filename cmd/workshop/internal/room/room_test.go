package room_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/room"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func solved(r *room.Record) { r.State = room.Solved }

func raised(times int) func(*room.Record) {
	return func(r *room.Record) { r.Where, r.Hand = room.Where{}, times }
}

func mistaken(exercise, mistake string) func(*room.Record) {
	return func(r *room.Record) { r.Exercise, r.Mistake = exercise, mistake }
}

func TestPage_EmptyRoom(t *testing.T) {
	r := open(t, workshop(t))
	assert.Contains(t, page(t, r), "To join, run "+r.Line())
}

func TestPage_ShowsProgressAndOverruns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, workshop(t))
		for n := 1; n <= 5; n++ {
			send(t, r, n, nil)
		}
		testkit.Advance(7 * time.Minute)
		for n := 1; n <= 5; n++ {
			send(t, r, n, nil)
		}
		assert.Contains(t, page(t, r), "Most learners are on One. Finished: 0 of 5.")
		assert.Contains(t, page(t, r), "One 5 working 7 of 10")
		testkit.Advance(7 * time.Minute)
		send(t, r, 1, solved)
		send(t, r, 2, solved)
		send(t, r, 3, func(r *room.Record) { r.Exercise = "9.2" })
		got := page(t, r)
		assert.Contains(t, got, "Most learners are on One. Finished: 2 of 5.", "moving on is not finishing")
		assert.Contains(t, got, "One 2 done 2 working 14 of 10 ▲ over time")
		assert.Contains(t, got, "Two 1 working 7 of 20")
		send(t, r, 2, func(r *room.Record) { r.Exercise = "9.2" })
		assert.Contains(t, page(t, r), "Most learners are on One. Finished: 2 of 5.", "a pass still counts after moving on")
	})
}

// The time between solving one exercise and first testing the next counts toward the
// next.
func TestPage_CountsTimeBeforeFirstRun(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, workshop(t))
		send(t, r, 1, solved)
		testkit.Advance(5 * time.Minute)
		send(t, r, 1, solved) // runs the passing tests again
		assert.Contains(t, page(t, r), "One 1 done 0 of 10")
		testkit.Advance(8 * time.Minute)
		send(t, r, 1, func(r *room.Record) { r.Exercise = "9.2" })
		testkit.Advance(3 * time.Minute)
		assert.Contains(t, page(t, r), "Two 1 working 11 of 20")
		send(t, r, 1, func(r *room.Record) { r.Exercise, r.State = "9.2", room.Solved })
		testkit.Advance(3 * time.Minute)
		assert.Contains(t, page(t, r), "Two 1 done 11 of 20")
	})
}

// A long break counts as at most ten minutes, toward the exercise tested next.
func TestPage_CapsLongBreaks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, workshop(t))
		send(t, r, 1, nil)
		send(t, r, 2, solved)
		testkit.Advance(50 * time.Minute)
		assert.Contains(t, page(t, r), "2 in the room, 2 inactive")
		send(t, r, 1, nil)
		send(t, r, 2, func(r *room.Record) { r.Exercise = "9.2" })
		got := page(t, r)
		assert.NotContains(t, got, "inactive")
		assert.Contains(t, got, "One 1 working 10 of 10")
		assert.Contains(t, got, "Two 1 working 10 of 20")
	})
}

func TestPage_MostCommonMistake(t *testing.T) {
	r := open(t, workshop(t))
	for n, mistake := range []string{"any-list", "no-lock", "no-lock", "deadlock", ""} {
		send(t, r, n+1, mistaken("9.1", mistake))
	}
	assert.Contains(t, page(t, r), "Most common mistake 2 on One: assuming that i++ will do. Ask: will it? 1 on One")
	send(t, r, 2, nil)
	send(t, r, 3, solved)
	send(t, r, 1, mistaken("9.1", "deadlock"))
	assert.Contains(t, page(t, r), "2 on One: a deadlock.")
}

// Equally common mistakes are listed in course order.
func TestPage_MistakesInCourseOrder(t *testing.T) {
	var exercises []fixture.Exercise
	for n := range 10 {
		exercises = append(exercises, fixture.Exercise{ID: fmt.Sprint("9.", n+1), Dir: fmt.Sprintf("%02d_x", n+1), Title: fmt.Sprint("X", n+1),
			Objective: "X.",
			Minutes:   10, Level: "core", Tests: []string{"TestX"}})
	}
	c, err := course.Load(fixture.Workshop(t, exercises, nil))
	require.NoError(t, err)
	r := open(t, c)
	send(t, r, 1, mistaken("9.10", "deadlock"))
	send(t, r, 2, mistaken("9.2", "panic"))
	send(t, r, 3, mistaken("9.2", "deadlock"))
	assert.Contains(t, page(t, r), "1 on X2: a deadlock. Ask: Which goroutine is waiting for which? 1 on X2: a panic.")
}

func TestHand_QueuesUntilHelped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, workshop(t))
		for n := 1; n <= 3; n++ {
			send(t, r, n, nil)
		}
		assert.Equal(t, 0, send(t, r, 3, raised(1)).Ahead)
		testkit.Advance(2 * time.Minute)
		assert.Equal(t, 1, send(t, r, 1, raised(1)).Ahead)
		assert.Contains(t, page(t, r), "Raised hands seat 3 Helped on One, waiting 2 min seat 1 Helped on One, waiting 0 min")
		helped := func(from string) int {
			q := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://127.0.0.1:7777/helped", strings.NewReader("sign=seat+3"))
			q.Header.Set("Content-Type", "application/x-www-form-urlencoded")
			q.RemoteAddr = from
			w := httptest.NewRecorder()
			r.ServeHTTP(w, q)
			return w.Code
		}
		assert.Equal(t, http.StatusForbidden, helped("192.0.2.9:1"))
		assert.Equal(t, http.StatusSeeOther, helped("127.0.0.1:1"))
		send(t, r, 3, raised(1)) // the learner's machine still thinks the hand is raised
		assert.NotContains(t, page(t, r), "seat 3")
		send(t, r, 3, raised(2))
		assert.Contains(t, page(t, r), "Raised hands seat 1 Helped on One, waiting 0 min seat 3")
		send(t, r, 1, nil)
		send(t, r, 3, nil)
		assert.Contains(t, page(t, r), "No raised hands")
	})
}

func TestRoom_AssignsUniqueNicknames(t *testing.T) {
	r := open(t, workshop(t))
	signs, animals := map[string]bool{}, map[string]bool{}
	for n := range 30 {
		sign := send(t, r, n+1, func(r *room.Record) { r.Sign = "" }).Sign
		signs[sign], animals[strings.Fields(sign)[1]] = true, true
	}
	assert.Len(t, signs, 30)
	assert.Len(t, animals, 30)
}

func TestRoom_RejectsInvalidRecords(t *testing.T) {
	r := open(t, workshop(t))
	for name, row := range map[string]struct {
		want   int
		change func(*room.Record)
	}{
		"wrong join code":        {http.StatusForbidden, func(r *room.Record) { r.Word = "cedar" }},
		"no join code":           {http.StatusForbidden, func(r *room.Record) { r.Word = "" }},
		"unknown exercise":       {http.StatusUnprocessableEntity, func(r *room.Record) { r.Exercise = "<b>9.9</b>" }},
		"custom nickname":        {http.StatusBadRequest, func(r *room.Record) { r.Sign = "<script>alert(1)</script>" }},
		"partial nickname":       {http.StatusBadRequest, func(r *room.Record) { r.Sign = "blue" }},
		"nickname with a suffix": {http.StatusBadRequest, func(r *room.Record) { r.Sign = "blue otter, who is best" }},
		"invalid ID":             {http.StatusBadRequest, func(r *room.Record) { r.ID = "ann" }},
		"invalid state":          {http.StatusBadRequest, func(r *room.Record) { r.State = "bored" }},
		"negative hand":          {http.StatusBadRequest, func(r *room.Record) { r.Hand = -1 }},
		"oversized record":       {http.StatusBadRequest, func(r *room.Record) { r.Mistake = strings.Repeat("x", 2000) }},
	} {
		status, _ := post(t, r, "192.0.2.9", record(r, 1, row.change))
		assert.Equal(t, row.want, status, name)
	}
	for _, body := range []string{"", "{", "[]", "null", `{"id": 7}`} {
		status, _ := post(t, r, "192.0.2.9", body)
		assert.Equal(t, http.StatusBadRequest, status, body)
	}
	assert.Contains(t, page(t, r), "To join, run")
	send(t, r, 1, mistaken("9.1", "<i>ours</i>"))
	send(t, r, 1, func(r *room.Record) { r.Word = " " + strings.ToUpper(r.Word) })
	assert.Contains(t, page(t, r), "No known mistakes")
}

func TestRoom_LimitsLearners(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, workshop(t))
		for n := range 200 {
			send(t, r, n+1, nil)
			testkit.Advance(2 * time.Second) // stays within the rate limit
		}
		status, _ := post(t, r, "192.0.2.9", record(r, 201, nil))
		assert.Equal(t, http.StatusServiceUnavailable, status)
		testkit.Advance(time.Hour)
		send(t, r, 201, nil) // replaces an inactive learner
		assert.Contains(t, page(t, r), "200 in the room, 199 inactive")
	})
}

// Guessing join codes is rate limited and does not lock out other learners.
func TestRoom_RateLimitsWrongCodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := open(t, workshop(t))
		send(t, r, 1, nil)
		count := map[int]int{}
		for n := range 600 { // one minute in total
			status, _ := post(t, r, "192.0.2.66", record(r, 3+n, func(r *room.Record) { r.Word = "cedar" }))
			count[status]++
			testkit.Advance(100 * time.Millisecond)
		}
		assert.Less(t, count[http.StatusForbidden], 60)
		assert.Equal(t, 600, count[http.StatusForbidden]+count[http.StatusTooManyRequests])
		send(t, r, 1, nil)
		send(t, r, 2, nil)
	})
}

func TestPage_IsLocalOnly(t *testing.T) {
	r := open(t, workshop(t))
	for _, row := range []struct {
		from, host string
		want       int
	}{
		{"127.0.0.1:1", "127.0.0.1:7777", http.StatusOK},
		{"127.0.0.1:1", "localhost:7777", http.StatusOK},
		{"[::1]:1", "[::1]:7777", http.StatusOK},
		{"127.0.0.1:1", "evil.example:7777", http.StatusForbidden},
		{"192.0.2.9:1", "192.0.2.1:7777", http.StatusForbidden},
		{"192.0.2.9:1", "127.0.0.1:7777", http.StatusForbidden},
		{"192.0.2.9:1", "localhost", http.StatusForbidden},
	} {
		for _, path := range []string{"/", "/view"} {
			q := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+row.host+path, nil)
			q.RemoteAddr = row.from
			w := httptest.NewRecorder()
			r.ServeHTTP(w, q)
			assert.Equal(t, row.want, w.Code, row)
			assert.Equal(t, row.want == http.StatusOK, strings.Contains(w.Body.String(), word(r)), row)
		}
	}
}

func TestRoom_RestoresStateOnRestart(t *testing.T) {
	c := workshop(t)
	synctest.Test(t, func(t *testing.T) {
		r := open(t, c)
		stop := serve(t, r, newNetwork())
		send(t, r, 1, solved)
		send(t, r, 2, mistaken("9.2", "no-end"))
		send(t, r, 2, raised(1))
		before := page(t, r)
		stop()

		again := open(t, c)
		assert.Equal(t, word(r), word(again))
		stop = serve(t, again, newNetwork())
		assert.Equal(t, before, page(t, again))
		send(t, again, 3, nil)
		testkit.Advance(3 * time.Second) // enough for a periodic save; simulates a crash without a clean stop
		assert.Contains(t, page(t, open(t, c)), "3 in the room")
		stop()

		testkit.Advance(room.Day)
		assert.Contains(t, page(t, open(t, c)), "To join, run")
	})
	file := filepath.Join(c.Root, ".workshop", "room.json")
	for text, want := range map[string]string{"{": "cannot read", `{"version": 2}`: "different version"} {
		require.NoError(t, os.WriteFile(file, []byte(text), 0o600))
		_, err := room.Open(c)
		assert.ErrorContains(t, err, want)
		assert.ErrorContains(t, err, "delete "+file)
	}
	require.NoError(t, room.Forget(c.Root))
	open(t, c)
}

func TestRoom_ExpiryStartsAtClose(t *testing.T) {
	c := workshop(t)
	synctest.Test(t, func(t *testing.T) {
		r := open(t, c)
		stop := serve(t, r, newNetwork())
		send(t, r, 1, nil)
		testkit.Advance(room.Day + time.Hour) // open but idle
		stop()
		assert.Equal(t, word(r), word(open(t, c)))
	})
}

// The example record in the instructor's guide must match what is actually sent.
func TestRecord_IsDocumented(t *testing.T) {
	text, err := os.ReadFile("../../../../slides/INSTRUCTOR.md")
	require.NoError(t, err)
	_, after, _ := strings.Cut(string(text), "```json\n")
	example, _, _ := strings.Cut(after, "\n```")
	var record room.Record
	require.NoError(t, json.Unmarshal([]byte(example), &record))
	sent, err := json.Marshal(record)
	require.NoError(t, err)
	assert.Equal(t, string(sent), example)
}
