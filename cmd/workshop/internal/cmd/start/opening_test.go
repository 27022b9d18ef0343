package start

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/fixture"
	"github.com/protocluster/workshop/cmd/workshop/internal/tooltest"
)

func TestOpening_RetellsRecording(t *testing.T) {
	var recording struct {
		Events []struct {
			At                   time.Duration
			Kind, Lane, To, Text string
		}
	}
	require.NoError(t, json.Unmarshal([]byte(fixture.Read(t, fixture.Origin(t), "slides/traces/failover.json")), &recording))
	var got, want []string
	for _, e := range recording.Events {
		switch at := fmt.Sprintf("%.1fs", e.At.Seconds()); {
		case e.Kind == "start":
			want = append(want, at+" "+e.Lane+" starts")
		case e.Kind == "kill":
			want = append(want, at+" "+e.Lane+" is killed")
		case e.To == "client":
			want = append(want, at+" "+e.Text)
		}
	}
	for _, m := range opening() {
		if _, reply, ok := strings.Cut(m.what, "reply: "); ok {
			got = append(got, m.at+" "+reply)
		} else if verb, _, _ := strings.Cut(m.what, " the actor"); m.who != "client" {
			got = append(got, m.at+" "+m.who+" "+verb)
		}
	}
	if !slices.Equal(got, want) {
		t.Errorf("the opening shows %q, want the recording's %q", got, want)
	}
}

func TestChapters_NameTheirPiece(t *testing.T) {
	c := tooltest.Course(t)
	for _, chapter := range c.Chapters {
		text := strings.Join(strings.Fields(fixture.Read(t, c.Root, "chapters/"+chapter.Dir+"/README.md")), " ")
		text = strings.ReplaceAll(text, "[the opening run](../../docs/failover.svg)", "the opening run")
		if chapter.Piece == "" || !strings.Contains(text, chapter.Piece) {
			t.Errorf("the README of %s lacks the manifest's piece, %q", chapter.Dir, chapter.Piece)
		}
	}
}
