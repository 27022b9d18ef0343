//go:build integration

package wholelab_test

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/protocluster/workshop/cmd/workshop/internal/course"
	"github.com/protocluster/workshop/cmd/workshop/internal/labproc"
	"github.com/protocluster/workshop/cmd/workshop/internal/variant"
	"github.com/protocluster/workshop/cmd/workshop/internal/wallet"
	"github.com/protocluster/workshop/cmd/workshop/internal/wholelab"
)

// A partsLab plays single scenes, in which the reference solutions play all parts but one.
type partsLab struct {
	course   *course.Course
	director wholelab.Programs
	building sync.Mutex // several compilers at once would hold up the members
}

func TestParts(t *testing.T) {
	lab := &partsLab{course: loadCourse(t), director: wholelab.Programs(t.TempDir())}
	require.NoError(t, lab.director.BuildDirector(t.Context(), nil, lab.course.Root))

	t.Run("live", lab.testLive)
	t.Run("stand-in", lab.testStandIns)
	t.Run("correct", lab.testCorrect)
	t.Run("rounds", lab.testWalletRounds)
	t.Run("broken", lab.testBroken)
	t.Run("incorrect", lab.testIncorrect)
}

// testLive takes each action in the live cluster, and waits for the board to show its effect.
func (l *partsLab) testLive(t *testing.T) {
	member := l.build(t, wholelab.Wiring, (*variant.Plan).Solution)
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	lab, err := l.director.StartLive(ctx, wholelab.Options{Consul: labproc.Installed, Live: member})
	require.NoError(t, err)
	defer lab.Close()

	var board wholelab.Board
	wasCountedOnce := false
	await := func(isDone func() bool) {
		for {
			next, err := lab.Next(ctx)
			require.NoError(t, err, "the last board was %+v", board)
			for _, entry := range next.Entries {
				wasCountedOnce = wasCountedOnce || strings.Contains(entry.Text, "before its retry, and counts it once")
			}
			if board = next; isDone() {
				return
			}
		}
	}
	awaitHost := func(isWanted func(host string) bool) string {
		await(func() bool { return board.Host != "" && isWanted(board.Host) })
		return board.Host
	}

	first := awaitHost(func(string) bool { return true })
	for _, fault := range []wholelab.Action{wholelab.KillHost, wholelab.PauseHost} {
		lab.Send(fault)
		awaitHost(func(host string) bool { return host != first })
		lab.Send(wholelab.BringBack)
		lab.Send(wholelab.BringBack) // a key may be pressed twice
		awaitHost(func(host string) bool { return host == first })
	}

	for _, fault := range []wholelab.Action{wholelab.KillHost, wholelab.PauseHost} {
		lab.Send(fault)
		lab.Send(wholelab.BringBack) // before the fault has taken effect
		await(func() bool { return board.Host == "" })
		awaitHost(func(host string) bool { return host == first })
	}

	assert.Positive(t, board.Money.Acknowledged)
	assert.Equal(t, wallet.Money{Acknowledged: board.Money.Acknowledged}, board.Money)
	assert.True(t, wasCountedOnce, "no deposit was saved, retried and counted once")

	unknown := 0
	for _, row := range board.Rows {
		unknown += row.Unknown
		assert.Positive(t, row.Answered, row.Name)
		assert.Zero(t, row.Failed, row.Name)
	}
	assert.Positive(t, unknown)
	assert.NotEqual(t, labproc.Failed, board.Safety.Outcome, board.Safety.Summary)

	lab.Close()
	assert.Empty(t, running(member), "processes were left behind")
}

func (l *partsLab) testStandIns(t *testing.T) {
	for part, want := range map[wholelab.Part]string{
		wholelab.Kinds:     `2 of 3 kinds could not be reached`,
		wholelab.Placement: `[1-9]\d of 100 users moved between members that stayed`,
		wholelab.Lookup:    `20 first calls started user/123 \d+ times`,
		wholelab.Lease:     `a zombie answered 10 of 10 calls`,
		wholelab.Failover:  `two hosts answered at once`,
		wholelab.Eviction:  `30 of 30 idle users stayed in memory`,
		wholelab.Wiring:    `5 of 5 interrupted messages were handled twice`,
		wholelab.Wallet:    `\$133 of \$333 lost, and \$10 doubled`,
	} {
		t.Run(string(part), func(t *testing.T) {
			t.Parallel()
			standIn := func(p *variant.Plan, e *course.Exercise) error { return p.Use(e, part.StandInDir()) }
			assert.Regexp(t, "^failed: "+want, l.play(t, part, standIn, labproc.Installed))
		})
	}

	// The member repairs none of their mistakes, so each also fails Whole cluster's tests. Those have no wallet.
	for _, part := range wholelab.Parts {
		if part == wholelab.Wallet {
			continue
		}
		cast := referenceCast()
		cast[part] = wholelab.StandIn
		output, _ := judgeAsWholeCluster(t, cast, "-failfast")
		assert.Contains(t, output, "--- FAIL: TestRound", part)
	}
}

func (l *partsLab) testCorrect(t *testing.T) {
	for _, part := range wholelab.Parts {
		names, err := l.exercise(t, part).Alternatives()
		require.NoError(t, err)
		require.NotEmpty(t, names)

		t.Run(string(part)+"/reference", func(t *testing.T) {
			t.Parallel()
			assert.Regexp(t, "^passed: ", l.play(t, part, (*variant.Plan).Solution, labproc.Installed))
		})
		for _, name := range names {
			t.Run(string(part)+"/"+name, func(t *testing.T) {
				t.Parallel()
				assert.Regexp(t, "^passed: ", l.play(t, part, alternative(name), labproc.Fake))
			})
		}
	}
}

// testWalletRounds takes each round of Wallet away, and leaves the other two.
func (l *partsLab) testWalletRounds(t *testing.T) {
	for name, c := range map[string]struct {
		code func(*testing.T) code
		want string
	}{
		"without round 1": {edit("w.store.Save(ctx, w.state)", "nil"), `^failed: \$133 of \$333 lost, and \$0 doubled.*round 1`},
		"without round 2": {edit("if slices", "if false && slices"), `^failed: \$0 of \$333 lost, and \$110 doubled.*round 2`},
		"without round 3": {edit("return next.Version == stored.Version+1", "return true"), `^failed: \$100 of \$333 lost, and \$0 doubled.*round 3`},
	} {
		for _, consul := range []labproc.Source{labproc.Fake, labproc.Installed} {
			t.Run(name+"/"+string(consul), func(t *testing.T) {
				t.Parallel()
				assert.Regexp(t, c.want, l.play(t, wholelab.Wallet, c.code(t), consul))
			})
		}
	}
}

func (l *partsLab) testBroken(t *testing.T) {
	const admit, owner = "id cluster.Identity) error {\n", "(cluster.Member, error) {\n"
	for _, c := range []struct {
		name string
		part wholelab.Part
		code func(*testing.T) code
		want string
	}{
		{"the longest lease", wholelab.Lease, edit("3 * time.Second", "4900 * time.Millisecond"), `^passed`},
		{"prints", wholelab.Failover, insert(admit, `print("panic: not really")`), `^passed`},

		{"design 4", wholelab.Lease, edit("l.asked + Term", "now + Term"), `^failed: a zombie`},
		{"no expiry", wholelab.Failover, edit(" && now.Before(lease.Until)", ""), `^failed: two hosts`},
		{"only the previous view", wholelab.Failover, edit("append(unexpired,", "append(unexpired[:0],"), `^failed: two hosts`},
		{"ignores the name", wholelab.Placement, edit(", id.Identity}", "}"), `^failed: the third member got (0|100) of`},
		{"no filter", wholelab.Kinds, edit(" && slices.Contains(m.Kinds, kind)", ""), `^failed: 3 calls to an unknown kind`},
		{"no props", wholelab.Kinds, edit("= k\n", "= cluster.Kind{Name: k.Name}\n"), `^failed: 3 of 3 kinds.*no props`},
		{"ends with its caller", wholelab.Lookup, edit("context.WithoutCancel(ctx)", "ctx"), `^failed: .* 2 times`},
		{"refuses to wait", wholelab.Lookup, edit("this caller\n\t}", "this caller\n} else if a.pid == nil { l.mu.Unlock(); return nil, actor.ErrNotDelivered }"), `^failed: .* refused`},
		{"holds nothing", wholelab.Eviction, edit("message)\n\t\treturn true", "message)[:0]\n\t\treturn false"), `^failed: 3 of 3 messages were lost`},
		{"retries every error", wholelab.Wiring, edit("errors.Is(err, actor.ErrNotDelivered):", "errors.Is(err, actor.ErrNotDelivered), err != nil:"), `^failed: 5 of 5`},
		{"never retries", wholelab.Wiring, edit("return refuse(err), nil // a", "return Reply{}, err // a"), `^failed: .* calls failed`},

		{"panics", wholelab.Placement, insert(owner, `panic("oops")`), `^failed: a member crashed.*03_placement/placement.go:\d+ with "panic: oops"`},
		{"exits", wholelab.Placement, edit("import (\n", "import (\n\"log\"\n", owner, owner+`log.Fatal("oops")`+"\n"), `^failed: a member exited.*oops`},
		{"recurses", wholelab.Placement, insert(owner, "return Owner(id, members)"), `^failed: a member crashed.*03_placement.*stack overflow`},
		{"spins", wholelab.Placement, insert(owner, "for {}"), `^failed: a member hung.*Owner.*03_placement/placement.go:\d+`},
		{"deadlocks", wholelab.Failover, insert(admit, "g.mu.Lock()"), `^failed: a member hung.*06_failover/failover.go:\d+`},
		{"hangs at the start", wholelab.Kinds, insert("func New() *Registry {\n", "select {}"), `^failed: a member hung.*New.*01_kinds`},
		{"a wallet hangs", wholelab.Wallet, edit("w.state.Version++", "select {}"), `^failed: a member hung.*Deposit.*16_wallet/wallet.go:\d+`},
		{"a wallet retries forever", wholelab.Wallet, edit("w.state.Version++", "for w.store.Save(ctx, w.state) != nil {}"), `^failed: a member hung.*16_wallet`},
		{"a wallet panics", wholelab.Wallet, edit("w.state.Version++", `panic("oops")`), `^failed: a member crashed.*16_wallet`},
		{"every save is rejected", wholelab.Wallet, edit("return next.Version == stored.Version+1", "return false"), `^failed: never serves.*rejected the write`},
		{"rejects a kind", wholelab.Kinds, edit(`k.Name == ""`, `k.Name != ""`), `^failed: a member could not start.*name is empty`},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			assert.Regexp(t, c.want, l.play(t, c.part, c.code(t), labproc.Fake))
		})
	}
}

// testIncorrect counts the incorrect solutions whose line is red. Not all need to be, but each must be judged.
func (l *partsLab) testIncorrect(t *testing.T) {
	for _, part := range wholelab.Parts {
		names, err := l.exercise(t, part).Misconceptions()
		require.NoError(t, err)

		var reds sync.Map
		t.Run(string(part), func(t *testing.T) {
			for _, name := range names {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					line := l.play(t, part, func(p *variant.Plan, e *course.Exercise) error { return p.Wrong(e, name) }, labproc.Fake)
					assert.Regexp(t, "^(passed|failed): ", line)
					if strings.HasPrefix(line, "failed") {
						reds.Store(name, true)
					}
				})
			}
		})
		count := 0
		for range reds.Range {
			count++
		}
		t.Logf("%s: %d of %d are red", part, count, len(names))
	}
}

// edit returns the reference solution with replacements, given as pairs of the old and the new text.
func edit(pairs ...string) func(*testing.T) code {
	return func(t *testing.T) code {
		t.Helper()
		return func(p *variant.Plan, e *course.Exercise) error {
			name := e.Package() + ".go"
			text, err := os.ReadFile(e.Path(e.SolutionDir(), name))
			require.NoError(t, err)
			edited := string(text)
			for pair := range slices.Chunk(pairs, 2) {
				require.Contains(t, edited, pair[0])
				edited = strings.Replace(edited, pair[0], pair[1], 1)
			}

			file := filepath.Join(t.TempDir(), name)
			p.File(e, name, file)
			return os.WriteFile(file, []byte(edited), 0o600)
		}
	}
}

func insert(after, statement string) func(*testing.T) code { return edit(after, after+statement+"\n") }

func (l *partsLab) exercise(t *testing.T, part wholelab.Part) *course.Exercise {
	t.Helper()
	e, err := l.course.Exercise(string(part))
	require.NoError(t, err)
	return e
}

// build compiles a member with the given code for one part.
func (l *partsLab) build(t *testing.T, part wholelab.Part, choose code) wholelab.Programs {
	t.Helper()
	plan, err := referenceCast().Plan(l.course)
	require.NoError(t, err)
	require.NoError(t, choose(plan, l.exercise(t, part)))
	overlay, err := plan.Write(l.course.Root)
	require.NoError(t, err)

	member := wholelab.Programs(t.TempDir())
	l.building.Lock()
	err = member.BuildParts(t.Context(), nil, l.course.Root, overlay)
	l.building.Unlock()
	require.NoError(t, err)
	return member
}

// play runs a part's scene with the given code for that part, and describes its line.
func (l *partsLab) play(t *testing.T, part wholelab.Part, choose code, consul labproc.Source) string {
	t.Helper()
	member := l.build(t, part, choose)
	lab, err := l.director.Start(t.Context(), wholelab.Options{Consul: consul, PartScenes: []wholelab.PartScene{{Part: part, Programs: member}}})
	require.NoError(t, err)
	record, err := lab.Next(t.Context())
	lab.Close()
	require.NoError(t, err)
	assert.Empty(t, running(member), "processes were left behind")

	line := wholelab.JudgePart(part, record)
	assert.LessOrEqual(t, len(line.Summary), 50)
	description := string(line.Outcome) + ": " + line.Summary + ". " + line.Detail
	t.Log(description)
	return description
}
