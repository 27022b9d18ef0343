package testkit_test

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

type (
	box[T any] struct{ A T }

	httpCode        int
	httpCodeSwapped int
	phaseShouted    int
	money           int64
)

func (s httpCode) String() string { return map[httpCode]string{200: "open", 404: "paid"}[s] }
func (s httpCodeSwapped) String() string {
	return map[httpCodeSwapped]string{200: "paid", 404: "open"}[s]
}
func (p phaseShouted) String() string { return []string{"PAID", "OPEN"}[p] }
func (m money) String() string        { return fmt.Sprintf("$%d.%02d", m/100, m%100) }

// boxing returns releases that convert the type of one field.
func boxing[Old, New any](lift func(Old) New, lower func(New) Old) []release {
	return converting(
		func(b box[Old]) box[New] { return box[New]{lift(b.A)} },
		func(b box[New]) box[Old] { return box[Old]{lower(b.A)} })
}

func casting[Old, New ~int]() []release {
	return boxing(func(o Old) New { return New(o) }, func(n New) Old { return Old(n) })
}

func dereference(p *int) int { return *p }

func TestCheckSchema_CatchesFaultyConversions(t *testing.T) {
	for _, row := range []struct {
		name, want string
		releases   []release
	}{
		{"Lift follows a nil pointer", `Lift fails for {"A":null}: panic`, boxing(dereference, func(n int) *int { return &n })},
		{"Lower follows a nil pointer", `Lower fails for {"A":null}: panic`, boxing(func(n int) *int { return &n }, dereference)},
		{"Lift indexes an empty list", `Lift fails for {"A":[]}: panic`, boxing(func(l []int) []int {
			if l == nil {
				return nil
			}
			return append([]int{l[0]}, l[1:]...)
		}, slices.Clone[[]int])},
		{"Lift follows a nil pointer in an element", `Lift fails for {"A":[{"A":null}]}: panic`, boxing(func(l []box[*int]) (all []int) {
			for _, b := range l {
				all = append(all, *b.A)
			}
			return all
		}, func(all []int) (l []box[*int]) {
			for _, n := range all {
				l = append(l, box[*int]{&n})
			}
			return l
		})},
		{"Lift keeps only one element", "don't restore .A", boxing(func(l []int) []int64 {
			if len(l) == 0 {
				return nil
			}
			return []int64{int64(l[len(l)-1])}
		}, func(l []int64) (old []int) {
			for _, n := range l {
				old = append(old, int(n))
			}
			return old
		})},
		{"take seconds for a duration", "stored in nanoseconds", []release{plain[box[int64]](), plain[box[time.Duration]]()}},
		{"cast a renumbered enum", "the value paid of .A", casting[phase, phaseInserted]()},
		{"cast large constants", "the value paid of .A", casting[httpCode, httpCodeSwapped]()},
		{"cast a recapitalized enum", "the value paid of .A", casting[phase, phaseShouted]()},
		{"cast a renamed field", "the value paid of .A", converting(
			func(b box[phase]) struct{ B phaseInserted } { return struct{ B phaseInserted }{phaseInserted(b.A)} },
			func(b struct{ B phaseInserted }) box[phase] { return box[phase]{phase(b.B)} })},
		{"keep renumbered keys", "the value paid of .A", boxing(recast[phase, phaseInserted], recast[phaseInserted, phase])},
		{"renumber large constants", "open from 200 to 404", []release{plain[box[httpCode]](), plain[box[httpCodeSwapped]]()}},
		{"renumber and recapitalize", "open from 0 to 1", []release{plain[box[phase]](), plain[box[phaseShouted]]()}},
		{"forget a renamed and retyped field", "don't restore .A", converting(
			func(box[int]) struct{ B string } { return struct{ B string }{} },
			func(struct{ B string }) box[int] { return box[int]{} })},
	} {
		t.Run(row.name, func(t *testing.T) { wantBreaking(t, row.want, row.releases...) })
	}
}

func recast[Old, New ~int](old map[Old]bool) map[New]bool {
	m := map[New]bool{}
	for key, value := range old {
		m[New(key)] = value
	}
	return m
}

func TestCheckSchema_AcceptsCorrectConversions(t *testing.T) {
	toSeconds := func(d time.Duration) int64 { return int64(d / time.Second) }
	toDuration := func(s int64) time.Duration { return time.Duration(s) * time.Second }
	toTime := func(s int64) time.Time { return time.Unix(s, 0).In(time.FixedZone("", 3600)) }
	type step struct {
		Phase phase
		N     int
	}
	for name, releases := range map[string][]release{
		"a duration to seconds": boxing(toSeconds, toDuration),
		"seconds to a duration": boxing(toDuration, toSeconds),
		"seconds to a time":     boxing(toTime, time.Time.Unix),
		"a time to seconds":     boxing(time.Time.Unix, toTime),
		"cents to dollars":      boxing(func(m money) int { return int(m / 100) }, func(n int) money { return money(n * 100) }),
		"a list to a set": boxing(func(l []string) map[string]bool {
			set := map[string]bool{}
			for _, s := range l {
				set[s] = true
			}
			return set
		}, func(set map[string]bool) []string { return slices.Collect(maps.Keys(set)) }),
		"a list to a map by an enum": boxing(func(l []step) map[phase]int {
			m := map[phase]int{}
			for _, s := range l {
				m[s.Phase] = s.N
			}
			return m
		}, func(m map[phase]int) (l []step) {
			for p, n := range m {
				l = append(l, step{p, n})
			}
			return l
		}),
		"an appended constant": casting[phase, phaseAppended](),
		"a renumbered enum": boxing(
			func(p phase) phaseInserted { return phaseInserted(p * 2) }, func(p phaseInserted) phase { return phase(p / 2) }),
	} {
		t.Run(name, func(t *testing.T) { recordAll(t, releases...) })
	}
}

func TestCheckSchema_WarnsOfALiftedZero(t *testing.T) {
	not := func(b bool) bool { return !b }
	releases := boxing(not, not)
	assert.Contains(t, checkSchema(t, releases[1], recordAll(t, releases[0]), ""), "Lift sets .A even for a zero value")
}

func TestCheckSchema_UsesTheAuthorsSample(t *testing.T) {
	first := func(f fundsV1) box[int64] { return box[int64]{f.Cents} }
	parse := func(s string) phase { return phase(slices.Index([]string{"open", "paid"}, s)) }
	for _, row := range []struct {
		name, field, sample string
		releases            []release
	}{
		{"remove a field", "Limit", "null", converting(first, func(b box[int64]) fundsV1 { return fundsV1{Cents: b.A} })},
		{"derive a removed field", "Limit", "null", converting(first, func(b box[int64]) fundsV1 { return fundsV1{b.A, b.A} })},
		{"remove a variant", "removed", "null", liftingEvents(func(string, []byte) (any, error) { return nil, nil })},
		{"parse a name", "A", `"paid"`, boxing(parse, phase.String)},
	} {
		t.Run(row.name, func(t *testing.T) {
			file := recordAll(t, row.releases[0])
			require.Contains(t, checkSchema(t, row.releases[1], file, "1"), `add "sample"`)

			data, err := os.ReadFile(file)
			require.NoError(t, err)
			field := `"` + row.field + `": {`
			edited := strings.Replace(string(data), field, field+`"sample": `+row.sample+",", 1)
			require.NoError(t, os.WriteFile(file, []byte(edited), 0o600))
			assert.NotContains(t, checkSchema(t, row.releases[1], file, ""), "no made-up value")
			assert.Empty(t, checkSchema(t, row.releases[1], file, "1"))
			assert.Empty(t, checkSchema(t, row.releases[1], file, ""))
		})
	}
}

func TestCheckSchema_AcceptsAnOmittedMap(t *testing.T) {
	type omitting struct {
		A map[string]int `json:",omitempty"`
	}
	failure := checkSchema(t, plain[omitting](), recordAll(t, plain[box[map[string]int]]()), "")
	assert.Contains(t, failure, "The changes are compatible")
	assert.NotContains(t, failure, "nil map")
}
