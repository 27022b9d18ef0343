package dashboard_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/protocluster/workshop/pkg/protocluster/internal/gen/dashboardpb"
	"github.com/protocluster/workshop/pkg/protocluster/state/driver"
	"github.com/protocluster/workshop/pkg/protocluster/state/memory"
	"github.com/protocluster/workshop/pkg/protocluster/testkit"
)

func TestList_QuotesControlCharactersInTheNextCommand(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, store *memory.Store) {
		for _, name := range []string{"a\n'\\\u202eé", "b"} {
			save(t, store, &driver.Change{ID: user(name), State: value(`{}`)})
		}
		assert.Contains(t, g.text(&dashboardpb.AskRequest{Command: "list", Argument: "user", Limit: 1}),
			`list -after $'a\x0a\'\\\xe2\x80\xaeé' user/`)
	})
}

func TestList_BoundsTheSearchThroughDeletedIdentities(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, store *memory.Store) {
		for i := range 10_100 {
			save(t, store, &driver.Change{ID: user(fmt.Sprintf("b%05d", i))})
		}
		for _, name := range []string{"a", "c"} {
			save(t, store, &driver.Change{ID: user(name), State: value(`{}`)})
		}
		g.ask(user("d"), "work 0s")
		assert.Regexp(t, `ON\nuser/a .*\nFor more, run the command: list -after b09\d+ user/\n$`,
			g.text(&dashboardpb.AskRequest{Command: "list", Argument: "user"}))
		assert.Regexp(t, `^None so far.\nFor more`, g.text(&dashboardpb.AskRequest{Command: "list", Argument: "user/b"}))
		assert.Regexp(t, `ON\nuser/c .*\nuser/d .*\n$`, g.text(&dashboardpb.AskRequest{Command: "list", Argument: "user", After: "b09998"}))
	})
}

func TestMessages_FiltersByKind(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, store *memory.Store) {
		postLater(t, store, user(2), user(3), 2)
		postLater(t, store, user(1), user(4), 3)
		var ids []string
		for after, more := "", true; more; more = after != "" {
			var page struct {
				Messages []struct{ ID string }
				Next     string
			}
			request := &dashboardpb.AskRequest{Command: "messages", Filter: &dashboardpb.Filter{From: "user"}, After: after, Limit: 2}
			_, err := g.command(0, request, &page)
			assert.NoError(t, err)
			for _, m := range page.Messages {
				ids = append(ids, m.ID)
			}
			after = page.Next
		}
		assert.Equal(t, []string{"user/1 0", "user/1 1", "user/1 2", "user/2 0", "user/2 1"}, ids)
		for _, command := range []string{"messages", "parked", "retry-all"} {
			for _, f := range []*dashboardpb.Filter{{To: "usr"}, {To: "usr/1"}, {From: "usr"}} {
				assert.Contains(t, g.text(&dashboardpb.AskRequest{Command: command, Filter: f}), "No member hosts kind usr.", command)
			}
		}
	})
}

func TestInspect_EscapesBidiControlsOnThePage(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, store *memory.Store) {
		id := user("a\u202eb")
		save(t, store, &driver.Change{ID: id, State: value("{\"Note\":\"\u202e\"}")})
		postLater(t, store, id, user(2), 0, driver.Message{ID: "p", Attempts: 10, Error: "\u202e"})
		for _, path := range []string{"/inspect?id=" + url.QueryEscape(id.String()), "/inspect?id=user/2", "/list?q=user", "/parked"} {
			_, page := g.visitConsole(path, nil)
			assert.Contains(t, page, `user/a\u202eb`, path)
			assert.NotRegexp(t, ">[^<]*\u202e", page, path)
		}
	})
}

func TestInspect_LabelsCalls(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, store *memory.Store) {
		g.ask(user(2), "note funded")
		g.ask(user(1), "post user/2")
		testkit.Advance(time.Second)
		assert.Regexp(t, `NOTE\n.* posted\n.* request\n`, g.inspect("user/2"))
		park(t, store, "user", "*go:main.Charge", 1)
		for _, text := range []string{g.inspect("user/0"), g.text(&dashboardpb.AskRequest{Command: "parked"})} {
			assert.Contains(t, text, " *main.Charge ")
		}
	})
}

func TestInspect_AcceptsANameAsItIsListed(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, _ *memory.Store) {
		for name, note := range map[string]string{"a": "plain", "a ": "space", "b\nc": "newline", "d\x1b": "escape", `e\n`: "slash", "e\n": "no"} {
			g.ask(user(name), "note "+note)
		}
		for typed, want := range map[string]string{" user/a": "plain", "user/a ": "space", "user/a  ": "plain",
			`user/b\nc`: "newline", `user/d\u001b`: "escape", `user/e\n`: "slash"} {
			_, page := g.visitConsole("/inspect?q="+url.QueryEscape(typed), nil)
			assert.True(t, strings.Contains(page, "&#34;"+want+"&#34;"), "searching for %q does not show the note %q", typed, want)
		}
		assert.Contains(t, g.inspect(`user/b\nc`), `"newline"`)
	})
}

func TestInspect_OffersTheLoginForm(t *testing.T) {
	inspecting(t, func(t *testing.T, g *fixture, _ *memory.Store) {
		anonymous := func(r *http.Request) { r.Header.Del("Authorization") }
		code, page := g.visitConsole("/inspect?q=user/1", nil, anonymous)
		assert.Equal(t, http.StatusUnauthorized, code)
		assert.Contains(t, page, `name="next" value="inspect?q=user%2F1"`)
		for next, want := range map[string]string{"inspect?q=user%2F1": "inspect?q=user%2F1", "//elsewhere.example": "./", "": "./"} {
			w := do(g.page, http.MethodPost, "/login", url.Values{"token": {password}, "next": {next}}.Encode())
			assert.Equal(t, want, w.Header().Get("Location"))
		}
		w := do(g.page, http.MethodPost, "/login", "token=no&next=hot%3F")
		assert.Equal(t, "hot?wrong=", w.Header().Get("Location"))
	})
}
