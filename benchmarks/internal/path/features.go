package path

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
	"github.com/protocluster/workshop/benchmarks/internal/database"
)

// A feature is a workload for work that is not a request to the template service. Each contender runs in a [lab].
type feature struct {
	name, title    string
	gauges         []gauge
	baseline       string // the name of the contender that plain sets up
	library, plain setup

	stored      bool          // it needs PostgreSQL
	countsTrips bool          // a gauge needs the round trips
	duration    time.Duration // for which a run repeats its step; zero means that it has one step
	maxRounds   int           // see [bench.Workload.MaxRounds]
}

// A setup prepares one contender of a feature. The lab releases what it has started.
type setup func(ctx context.Context, l *lab) (job, error)

// A job is a contender's part of a run. Only step is measured. Each function returns an error if work was lost.
type job struct {
	units   int                             // of work in each step
	prepare func(ctx context.Context) error // called before each run; may be nil
	step    func(ctx context.Context) error
	audit   func(ctx context.Context) error // called after each run; may be nil
}

// A gauge derives a metric from the cost of one unit of work.
type gauge struct {
	bench.Metric

	value func(c cost) float64
}

func cpuPer(unit string) gauge {
	return gauge{bench.Metric{Name: "CPU per " + unit, Unit: "ns", LessBetter: true}, func(c cost) float64 { return c.cpu }}
}

// tripsPer reports the round trips for the given number of units, which label describes.
func tripsPer(units float64, label string) gauge {
	return gauge{bench.Metric{Name: "round trips per " + label, LessBetter: true}, func(c cost) float64 { return units * c.trips }}
}

func features(quick bool) []feature {
	duration := time.Duration(bench.Pick(quick, 50, 1000)) * time.Millisecond
	page := func(events int) feature {
		p := indexPage{grains: bench.Pick(quick, 200, 2000), events: events}
		return feature{name: fmt.Sprint("index-page/", events), title: fmt.Sprintf("Page of an index, 100 journals of %d events", events),
			gauges: []gauge{cpuPer("page")}, baseline: "pgx", library: p.library, plain: p.plain, stored: true, duration: duration}
	}
	replaying := func(events int) feature {
		r := replay{journals: 200_000 / events, events: bench.Pick(quick, events/100, events)}
		return feature{name: fmt.Sprint("replay/", events), title: fmt.Sprintf("Replay of a journal of %d events", r.events),
			gauges: []gauge{cpuPer("event")}, baseline: "pgx", library: r.library, plain: r.plain, stored: true}
	}
	scheduling := func(count int) feature {
		s := schedules{each: bench.Pick(quick, count/10, count)}
		return feature{name: fmt.Sprint("schedules/", count), title: fmt.Sprintf("Setting %d schedules in one handler", s.each),
			gauges:   []gauge{cpuPer("schedule"), tripsPer(1000, "1,000 schedules")},
			baseline: "pgx", library: s.library, plain: s.plain, stored: true, countsTrips: true, duration: duration}
	}
	model := projection{events: bench.Pick(quick, 3000, 50_000)}
	bags := inventories{grains: 8, products: bench.Pick(quick, 600, 5000)}
	stream := export{lines: 5000}
	topic := fanOut{subscribers: 300, burst: 200}
	wide := fanOut{subscribers: bench.Pick(quick, 400, 4000), burst: 2, padding: 10_000, remote: true}
	rest := idle{each: 100, grains: bench.Pick(quick, 2, 50), seconds: bench.Pick(quick, 1, 10)}
	return []feature{
		{name: "projection", title: "Projection into a table", gauges: []gauge{cpuPer("event")},
			baseline: "pgx", library: model.library, plain: model.plain, stored: true},
		page(5), page(50),
		replaying(10_000), replaying(100_000),
		{name: "map-activation", title: fmt.Sprintf("Activation with a state.Map of %d entries", bags.products),
			gauges: []gauge{cpuPer("entry")}, baseline: "pgx", library: bags.activate, plain: bags.selectAll,
			stored: true, duration: duration},
		{name: "map-page", title: fmt.Sprintf("Page of a state.Map, 100 of %d entries", bags.products),
			gauges: []gauge{cpuPer("page")}, baseline: "pgx", library: bags.page, plain: bags.selectPage, stored: true, duration: duration},
		{name: "stream", title: "Stream of 5000 messages through the gateway", gauges: []gauge{cpuPer("message")},
			baseline: "net/http", library: stream.library, plain: stream.plain, duration: duration},
		{name: "pubsub", title: "Pub/sub to 300 grains", gauges: []gauge{cpuPer("delivery")},
			baseline: "channel", library: topic.library, plain: topic.plain, duration: duration},
		{name: "pubsub-remote", title: fmt.Sprintf("Pub/sub of 10 kB to %d remote grains", wide.subscribers),
			gauges: []gauge{cpuPer("delivery")}, baseline: "channel", library: wide.library, plain: wide.plain, duration: duration},
		scheduling(300), scheduling(3000),
		{name: "idle", title: fmt.Sprintf("Idle member with %d schedules", rest.grains*rest.each), gauges: []gauge{tripsPer(1, "second")},
			baseline: "pgx", library: rest.library, plain: rest.plain, stored: true, countsTrips: true, maxRounds: 2},
	}
}

// FeatureWorkloads returns the workloads of single features. They need Linux for the CPU time, and most need PostgreSQL.
func FeatureWorkloads(quick bool) (all []bench.Workload) {
	if !measuresCPU {
		return nil
	}
	available := database.Available()
	for _, f := range features(quick) {
		if f.stored && !available {
			continue
		}
		w := bench.Workload{Name: "features/" + f.name, Title: f.title, MaxRounds: f.maxRounds,
			Contenders: []bench.Contender{f.contender(bench.Protocluster, f.library), f.contender(f.baseline, f.plain)}}
		for _, g := range f.gauges {
			w.Metrics = append(w.Metrics, g.Metric)
		}
		all = append(all, w)
	}
	return all
}

func (f feature) contender(name string, setUp setup) bench.Contender {
	return bench.Contender{Name: name, Open: func(ctx context.Context) (*bench.Instance, error) {
		l := new(lab)
		if f.stored {
			if err := l.openDatabase(ctx, f.countsTrips); err != nil {
				return nil, errors.Join(err, l.close())
			}
		}
		j, err := setUp(ctx, l)
		if err != nil {
			return nil, errors.Join(err, l.close())
		}
		return &bench.Instance{Run: func(ctx context.Context) (bench.Sample, error) { return f.run(ctx, l, j) }, Close: l.close}, nil
	}}
}

func (f feature) run(ctx context.Context, l *lab, j job) (bench.Sample, error) {
	if j.prepare != nil {
		if err := j.prepare(ctx); err != nil {
			return nil, err
		}
	}

	before, err := l.cost()
	if err != nil {
		return nil, err
	}
	units := 0
	for end := time.Now().Add(f.duration); units == 0 || time.Now().Before(end); units += j.units {
		if err := j.step(ctx); err != nil {
			return nil, err
		}
	}
	after, err := l.cost()
	if err != nil {
		return nil, err
	}

	if j.audit != nil {
		if err := j.audit(ctx); err != nil {
			return nil, err
		}
	}
	each := cost{cpu: (after.cpu - before.cpu) / float64(units), trips: (after.trips - before.trips) / float64(units)}
	var sample bench.Sample
	for _, g := range f.gauges {
		sample = append(sample, g.value(each))
	}
	return sample, nil
}
