package lease_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	adversary "github.com/protocluster/workshop/chapters/chapter4/14_adversary"
	lease "github.com/protocluster/workshop/chapters/chapter4/15_lease"
	"github.com/protocluster/workshop/exercises_test/internal/story"
	"github.com/protocluster/workshop/exercises_test/internal/takeover"
	"github.com/protocluster/workshop/internal/trace"
)

// Start reading here. n1 is paused just after its second heartbeat. The registry gives up on it after 5s of silence.
func TestLease_EndsBeforeTheTakeover(t *testing.T) {
	s := story.Begin(t, "n1 serves after a prompt ok, but not after one that it handles 6s late.")
	l := lease.New()

	l.Sent(1, 1*time.Second)
	l.Answered(1, 1200*time.Millisecond)
	s.Note("n1", "sends heartbeat 1 at 1s, and handles its ok at 1.2s")
	if !l.Serves(1500 * time.Millisecond) {
		s.Fatal(story.Failure{Happened: "Serves returned false at 1.5s, just after a prompt ok.", Read: "what-to-write"})
	}

	l.Sent(2, 2*time.Second)
	l.Answered(2, 8*time.Second)
	s.Note("n1", "sends heartbeat 2 at 2s, is paused, and handles its ok at 8s")
	if l.Serves(8 * time.Second) {
		s.Fatal(story.Failure{Happened: "Serves returned true at 8s, after n2 had taken over.", Read: "what-to-write"})
	}
}

const n1, registry = adversary.N1, adversary.Registry

var (
	pause = adversary.Pause(n1)
	cut   = adversary.Partition(n1, registry)

	// standIns break designs 1 to 4.
	standIns = []takeover.Schedule{
		{cut.During(1.5, 9.5)},
		{pause.During(1.5, 7.5), cut.During(5.5, 9.5)},
		{adversary.Delay(registry, n1, 5.5).During(0.5, 1.5), cut.During(1.5, 8.5)},
		{pause.During(1.05, 7.5), cut.During(5.5, 9.5)},
	}
)

func TestLease_SurvivesYourSchedules(t *testing.T) {
	attacks := []attack{{"a run without faults", nil}}
	invalid := func(f adversary.Fault) bool { return takeover.Validate(f) != nil }
	for i, own := range []takeover.Schedule{adversary.Break1(), adversary.Break2(), adversary.Break3(), adversary.Break4()} {
		if len(own) > 0 && !slices.ContainsFunc(own, invalid) {
			attacks = append(attacks, attack{fmt.Sprint("your Break", i+1), own})
		}
	}
	shown := attacks[len(attacks)-1]
	for i, faults := range standIns {
		attacks = append(attacks, attack{fmt.Sprint("a schedule that breaks design ", i+1), faults})
	}
	withstand(t, attacks, shown)
}

func TestLease_SurvivesLateAnswers(t *testing.T) {
	attacks := []attack{{"a partition from the start", takeover.Schedule{cut.During(0, 20)}}}
	for tenths := 1; tenths <= 170; tenths++ {
		if tenths > 70 && tenths%5 != 0 {
			continue
		}
		by := adversary.Seconds(tenths) / 10
		late := adversary.Delay(registry, n1, by).During(2, 3)
		attacks = append(attacks,
			attack{fmt.Sprintf("an outage of %vs", by), takeover.Schedule{cut.During(1.5, 1.5+by)}},
			attack{fmt.Sprintf("a run with an ok that is %vs late", by), takeover.Schedule{late}},
			attack{fmt.Sprintf("a run whose last ok is %vs late", by), takeover.Schedule{late, cut.During(3, 20)}},
			attack{fmt.Sprintf("a pause of %vs before the last ok", by), takeover.Schedule{pause.During(2.1, 2.1+by), cut.During(2.2, 20)}},
			attack{fmt.Sprintf("a pause of %vs after the last ok", by), takeover.Schedule{pause.During(2.3, 2.3+by), cut.During(2.2, 20)}},
		)
	}
	withstand(t, attacks, attacks[len(attacks)-3], outlastsLateAnswer, outlastsLongLife)
}

func TestLease_SurvivesRandomSchedules(t *testing.T) {
	r, attacks := rand.New(rand.NewPCG(1, 1)), make([]attack, 300)
	for i := range attacks {
		attacks[i] = attack{fmt.Sprint("random schedule ", i+1), takeover.RandomSchedule(r)}
	}
	withstand(t, attacks, attacks[0])
}

func TestLimitation_WriteOutlivesLease(t *testing.T) {
	story.Bubble(t, "A lease doesn't stop a request that has already begun.", func(_ *testing.T, s *story.Story) {
		if o := try(attack{"a schedule that breaks design 4", standIns[3]}); !o.held() {
			o.report(s)
		}
		l := lease.New()
		s.NoteAs(trace.Event{Lane: "n1", Kind: trace.Start, Text: "serves"}, "n1", "Serves returns %v, so a request begins", l.Serves(0))
		s.Note("n1", "is paused")
		story.Advance(takeover.Timeout)
		s.NoteAs(trace.Event{Lane: "n2", Kind: trace.Start}, "n2", "takes over")
		s.NoteTo("n2", "store", "saves its state")
		story.Advance(time.Second)
		s.Note("n1", "resumes; Serves would return %v now", l.Serves(takeover.Timeout+time.Second))
		s.NoteTo("n1", "store", "finishes the request, and overwrites what n2 saved")
	})
}
