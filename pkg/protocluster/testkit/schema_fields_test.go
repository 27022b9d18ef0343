package testkit_test

import (
	"encoding/json"
	"encoding/json/jsontext"
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/pkg/protocluster/state"
)

type (
	roomV1 struct{ Name string }
	roomV2 struct {
		Name string
		Area int `json:",omitzero"`
	}
	roomV3 struct {
		Name   string
		Area   int `json:",omitzero"`
		Height int `json:",omitzero"`
	}
	roomWithoutTags struct {
		Name         string
		Area, Height int
	}
)

// withDefaults ignores unknown fields, as the usual way to set defaults does.
type withDefaults roomV1

func (r *withDefaults) UnmarshalJSON(data []byte) error {
	r.Name = "lobby"
	return json.Unmarshal(data, (*roomV1)(r))
}

func editFile(t *testing.T, file string, edit func(string) string) {
	t.Helper()
	data, err := os.ReadFile(file)
	require.NoError(t, err)
	require.NoError(t, os.WriteFile(file, []byte(edit(string(data))), 0o600))
}

func TestCheckSchema_CountsTheReleasesOfANewField(t *testing.T) {
	const one, two = "takes one release", "takes two releases, because "
	type funds struct{ Available, Limit, Fee int64 }
	withFee := storing(state.Type[funds]{Version: 2, Lift: func(version int, data []byte, f *funds) error {
		var old fundsV2
		err := liftFunds(version, data, &old)
		f.Available, f.Limit = old.Available, old.Limit
		return err
	}})
	for _, row := range []struct {
		name     string
		old, now release
		want     string
		breaks   bool
	}{
		{name: "omitted", old: plain[roomV1](), now: plain[roomV2](), want: one},
		{name: "always stored", old: plain[roomV1](), now: plain[roomWithoutTags](), want: one},
		{name: "beside a map", old: plain[struct{ Items map[string]int64 }](), now: plain[struct{ Items, Saved map[string]int64 }](), want: one},
		{name: "nested", old: plain[pair[int, *roomV1]](), now: plain[pair[int, *roomV2]](), want: one},
		{name: "beside an omitted field", old: plain[roomV2](), now: plain[roomV3](), want: two + ".Area is left out"},
		{name: "beside one that is no longer omitted", old: plain[roomV2](), now: plain[roomWithoutTags](),
			want: two + ".Area is left out", breaks: true},
		{name: "by value", old: plain[pair[int, roomV1]](), now: plain[pair[int, roomV2]](), want: one},
		{name: "beside one that is now omitted", old: plain[struct{ Area int }](), now: plain[roomV2](),
			want: two + ".Area is now left out", breaks: true},
		{name: "embedded", old: plain[struct{ roomV1 }](), now: plain[struct{ roomV2 }](), want: two + "its struct embeds"},
		{name: "with a decoder", old: plain[withDefaults](), now: plain[roomV2](), want: "UnmarshalJSON"},
		{name: "with the name of another", old: plain[struct{ Room *roomV1 }](), now: plain[struct {
			Room *roomV1
			Name string
		}](), want: two + ".Room has a field of the same name", breaks: true},
		{name: "in a list", old: plain[[]roomV1](), now: plain[[]roomV2](), want: two + "its struct is in a list"},
		{name: "in two places", old: plain[pair[roomV1, roomV1]](), now: plain[pair[roomV2, roomV2]](), want: two + "its struct"},
		{name: "after Lower", old: second(liftFunds, lowerFunds), now: withFee, want: two + "the last release has a Lower", breaks: true},
		{name: "in an event", old: journaling[roomV1](1, map[string]any{"e": roomV1{}}),
			now: journaling[roomV1](1, map[string]any{"e": roomV2{}}), want: two + "a journal"},
	} {
		failure := checkSchema(t, row.now, recordAll(t, row.old), "")
		assert.Contains(t, failure, row.want, row.name)
		assert.Equal(t, row.breaks, strings.Contains(failure, "would break"), row.name)
	}
}

// Release v0.17.0 added "keepsFields" to a new entry, but not to one that an earlier release had written.
func TestCheckSchema_ReadsTheFilesOfEarlierReleases(t *testing.T) {
	for _, mark := range []string{"", `, "keepsFields": true`} {
		file := recordAll(t, plain[roomV1]())
		const endOfState = "\n    }"
		editFile(t, file, strings.NewReplacer(endOfState, mark+endOfState).Replace)

		assert.Empty(t, checkSchema(t, plain[roomV1](), file, ""), mark)
		assert.Contains(t, checkSchema(t, plain[roomWithoutTags](), file, ""), "takes one release", mark)
	}
}

// A file from before v0.17.0 doesn't show that a struct drops unknown fields, which the release after this one has to know.
func TestCheckSchema_CompletesTheFileOfAnEarlierRelease(t *testing.T) {
	file := recordAll(t, plain[withDefaults]())
	editFile(t, file, func(s string) string { return regexp.MustCompile(`,\s*"unkept": \[[^]]*\]`).ReplaceAllString(s, "") })

	assert.Contains(t, checkSchema(t, plain[withDefaults](), file, ""), "The changes are compatible")
	assert.Empty(t, checkSchema(t, plain[withDefaults](), file, "1"))
	assert.Contains(t, checkSchema(t, plain[roomV2](), file, ""), "takes two releases")
}

func TestCheckSchema_ReadsWhatAnEditorSaves(t *testing.T) {
	for name, save := range map[string]func(string) string{
		"byte-order mark": func(s string) string { return "\ufeff" + s },
		"sorted keys": func(s string) string {
			v := jsontext.Value(s)
			require.NoError(t, v.Format(jsontext.ReorderRawObjects(true), jsontext.Multiline(true)))
			return string(v)
		},
		"UTF-16": func(s string) string { return "\xff\xfe" + strings.Join(strings.Split(s, ""), "\x00") + "\x00" },
	} {
		file := recordAll(t, plain[roomV1]())
		editFile(t, file, save)
		assert.Empty(t, checkSchema(t, plain[roomV1](), file, ""), name)
	}
}
