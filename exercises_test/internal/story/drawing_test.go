package story

import (
	"errors"
	"path/filepath"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/internal/trace"
)

func TestFatal_WritesPage(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "internal.story-TestChild_Failing.html")
	assert.Contains(t, child(t, "TestChild_Failing", trace.DirVariable+"="+dir), "trace:   "+file+"\n")
	page, err := trace.ReadFile(file)
	require.NoError(t, err)
	assert.Equal(t, uint64(2), page.Seed)
	assert.Equal(t, "no activation before 30.500s", page.Failure.Want)
	require.Len(t, page.Events, 3)
	assert.Equal(t, trace.Event{At: 20500 * time.Millisecond, Lane: "n2", Kind: trace.Kill, Text: "killed"}, page.Events[1])
}

func TestNoteAs_DrawsEventInsteadOfNote(t *testing.T) {
	s, refused := &Story{t: t}, errors.New("refused")
	s.NoteAs(Message("caller", "n1", ""), "n1", "is %s", "killed")
	assert.Same(t, refused, s.DidAs(Reply("n1", "caller", "ok", refused), "Admit", refused))
	assert.Equal(t, []drawn{
		{Kind: trace.Message, Lane: "caller", To: "n1", Text: "is killed"},
		{Kind: trace.Message, Lane: "n1", To: "caller", Text: "error: refused", Failed: true},
	}, s.drawn)
	require.Len(t, s.events, 2)
	assert.Equal(t, "Admit: refused", s.events[1].what)
}

func TestInterpret(t *testing.T) {
	for _, want := range []trace.Event{
		{Text: "starts user/1, lease 2.000s", Kind: trace.Start, Identity: "user/1"},
		{Text: "starts", Lane: "user/2", Kind: trace.Start, Identity: "user/2"},
		{Text: "user/1#2 has ended", Kind: trace.Stop, Identity: "user/1"},
		{Text: "learns it was removed", Kind: trace.Stop},
		{Text: "cut off from n2", Kind: trace.Fault},
		{Text: "ask n1 for cart/7", Kind: trace.Message, To: "n1", Identity: "cart/7"},
		{Text: "makes the payment; the reply is lost", Kind: trace.Message, Lost: true},
		{Text: "starts a 10s job"},
	} {
		assert.Equal(t, want, interpret(trace.Event{Lane: want.Lane, Text: want.Text}))
	}
}

func TestRecall_DoesNotMisdateEarlierEvents(t *testing.T) {
	Bubble(t, "Times are true.", func(t *testing.T, s *Story) {
		began := time.Now()
		<-time.After(time.Minute)
		s.Note("", "waits")
		s.Recall("logged earlier")
		s.DrawAt(began.Add(time.Second), trace.Event{Text: "logs"})
		assert.Equal(t, []string{"60.000s  waits", "         logged earlier"}, s.timeline(5).lines())
		require.Len(t, s.drawn, 2)
		assert.Equal(t, trace.Event{At: time.Second, Text: "logs"}, s.drawn[0].Event)
	})
}
