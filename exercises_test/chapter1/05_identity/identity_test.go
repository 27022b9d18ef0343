package identity_test

import (
	"fmt"
	"math/rand/v2"
	"testing"

	identity "github.com/protocluster/workshop/chapters/chapter1/05_identity"
	"github.com/protocluster/workshop/exercises_test/internal/story"
)

// describe formats id field by field, because its String method is under test.
func describe(id identity.Identity) string {
	return fmt.Sprintf("kind %+q, name %+q", id.Kind, id.Name)
}

// parse parses text, which must be a valid identity.
func parse(s *story.Story, text string) identity.Identity {
	id, err := identity.Parse(text)
	s.Need(s.Did(fmt.Sprintf("Parse(%q)", text), err), story.Failure{
		Happened: fmt.Sprintf("Parse rejected %q, which has both a kind and a name.", text),
		Lesson:   "Reject a string only if it has no slash, no kind or no name.", Read: "what-to-write",
	})
	return id
}

func TestParse_KindAndName(t *testing.T) {
	s := story.Begin(t, "user/123 has the kind user and the name 123.")
	if got, want := parse(s, "user/123"), (identity.Identity{Kind: "user", Name: "123"}); got != want {
		s.Fatal(story.Failure{Happened: `Parse("user/123") returned the wrong identity.`, Got: describe(got), Want: describe(want), Lesson: "The kind comes before the slash, and the name comes after it.", Read: "what-to-write"})
	}
}

func TestParse_SplitsAtFirstSlash(t *testing.T) {
	s := story.Begin(t, "A name may contain slashes, but a kind may not.")
	parse(s, "user/123")
	id, err := identity.Parse("file/docs/a.txt")
	s.Note("", `Parse("file/docs/a.txt"): %s, %v`, describe(id), err)
	if want := (identity.Identity{Kind: "file", Name: "docs/a.txt"}); err != nil || id != want {
		f := story.Failure{
			Happened: "The actor for the file docs/a.txt is addressed as file/docs/a.txt.", Got: fmt.Sprintf("%s, %v", describe(id), err), Want: describe(want),
			Lesson: "You choose the kinds, so you can keep slashes out of them. Names come from outside your program and can contain anything.", Read: "splitting-at-the-first-slash",
		}
		switch {
		case err != nil:
			f.Misconception = "three-parts-are-too-many"
		case id.Kind == "file/docs":
			f.Misconception = "splits-at-the-last-slash"
		}
		s.Fatal(f)
	}
}

func TestParse_RejectsMissingKindOrName(t *testing.T) {
	s := story.Begin(t, "Parse rejects a string that is missing the kind or the name.")
	parse(s, "user/123")
	for _, row := range []struct{ text, misconception string }{
		{"/123", "an-empty-kind-is-a-kind"}, {"user", "a-kind-is-enough"}, {"user/", "a-kind-is-enough"}, {"/", ""}, {"", ""},
	} {
		id, err := identity.Parse(row.text)
		if s.Did(fmt.Sprintf("Parse(%q)", row.text), err) == nil {
			s.Fatal(story.Failure{
				Misconception: row.misconception,
				Happened:      fmt.Sprintf("Parse accepted %q.", row.text), Got: describe(id), Want: "an error",
				Lesson: "Report the mistake here, or the caller will be left wondering where its message went.", Read: "invalid-input",
			})
		}
	}
}

func TestParse_DoesNotNormalize(t *testing.T) {
	s := story.Begin(t, "Different strings parse to different identities.")
	parse(s, "user/123")
	for _, row := range []struct{ one, other, misconception string }{
		{"user/ann", "user/ ann", "tidies-up"}, {"user/ann", "user /ann", "tidies-up"}, {"user/a", "user//a", "tidies-up"}, {"user/aB3", "user/Ab3", "capitals-do-not-matter"},
	} {
		one, other := parse(s, row.one), parse(s, row.other)
		if one == other {
			s.Fatal(story.Failure{
				Misconception: row.misconception,
				Happened:      fmt.Sprintf("%q and %q parsed to the same identity.", row.one, row.other), Got: describe(one) + " for both", Want: "two",
				Lesson: "Two customers now share one account. Don't normalize names: only the application knows whether two of them mean the same thing.", Read: "no-normalization",
			})
		}
	}
}

func TestString_IsUnambiguous(t *testing.T) {
	s := story.Begin(t, "Different identities have different strings.")
	parse(s, "user/123")
	one, other := identity.Identity{Kind: "a", Name: "bc"}, identity.Identity{Kind: "ab", Name: "c"}
	s.Note("", "%s formats as %q, and %s formats as %q", describe(one), one, describe(other), other)
	if one.String() == other.String() {
		s.Fatal(story.Failure{
			Misconception: "joins-without-a-mark",
			Happened:      "Kind a with name bc formats the same as kind ab with name c.",
			Got:           fmt.Sprintf("%q for both", one), Want: "two different strings",
			Lesson:    "Without a separator, Parse can't tell where the kind ends.",
			Otherwise: "Different identities must have different strings: the kind, a slash and the name.",
			Read:      "what-to-write",
		}.If(one.String() == "abc"))
	}
}

func TestString_DoesNotEscape(t *testing.T) {
	s := story.Begin(t, "String returns the kind, a slash and the name, all unchanged.")
	parse(s, "user/123")
	id, want := identity.Identity{Kind: "file", Name: "docs/100% tea.txt"}, "file/docs/100% tea.txt"
	if back, _ := identity.Parse(id.String()); id.String() != want {
		s.Fatal(story.Failure{
			Misconception: "escapes-both-ways",
			Happened:      "The identity with " + describe(id) + " was formatted.",
			Got:           id.String(), Want: want,
			Lesson:    "Your Parse undoes the escaping, but another program's won't. The first slash already makes the string unambiguous.",
			Otherwise: "String must return the kind, a slash and the name, all unchanged.",
			Read:      "no-normalization",
		}.If(back == id))
	}
}

func TestString_RoundTrips(t *testing.T) {
	story.Seeds(t, 50, "Every identity survives a round trip through String and Parse.", func(_ *testing.T, s *story.Story, r *rand.Rand) {
		parse(s, "user/123")
		word := func(letters string) string {
			text := make([]rune, 1+r.IntN(6))
			for i := range text {
				text[i] = []rune(letters)[r.IntN(len([]rune(letters)))]
			}
			return string(text)
		}
		for range 20 {
			id := identity.Identity{Kind: word("abcXY-é"), Name: word("ab/ %.2FXé\n")}
			text := id.String()
			got, err := identity.Parse(text)
			if err == nil && got == id {
				continue
			}
			f := story.Failure{
				Happened: fmt.Sprintf("%s was formatted as %+q and parsed again.", describe(id), text), Got: fmt.Sprintf("%s, %v", describe(got), err), Want: describe(id),
				Lesson: "Return the kind, a slash and the name, all unchanged.", Read: "no-normalization",
			}
			if id.Kind+"/"+id.Name != text && len(text) > len(id.Kind)+len(id.Name)+1 {
				f.Misconception = "a-name-is-a-url"
				f.Lesson = "String escaped the name, but Parse doesn't unescape it."
			} else if id.Kind+"/"+id.Name == text {
				f.Lesson = "The string is correct. Parse must return the kind and the name unchanged, whatever characters they contain."
			}
			s.Fatal(f)
		}
	})
}

// A valid identity does not imply that any member hosts its kind.
func TestLimitation_KindMayNotExist(t *testing.T) {
	s := story.Begin(t, "An identity can be valid even if no member hosts its kind.")
	parse(s, "user/123")
	id, err := identity.Parse("unicorn/1")
	s.Note("", `no member hosts the kind unicorn; Parse("unicorn/1") returns %s, %v`, describe(id), err)
}
