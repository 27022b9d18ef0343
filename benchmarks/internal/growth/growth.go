// Package growth fits and plots how costs scale with the number of members, identities or
// processors, or with message size.
package growth

import (
	"cmp"
	"math"
	"slices"
	"strings"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

// A Curve is one contender's cost as a function of a parameter. It has at least two
// points.
type Curve struct {
	With      string // the parameter, such as "members"
	What      string // the metric's name
	Unit      string // the unit of Costs
	Contender string
	Sizes     []float64 // ascending
	Costs     []float64 // medians; always positive
	Exponent  float64   // exponent of the best-fitting power law
}

// Curves returns the curves of all results that have a Growth. A rate is converted to the
// time per operation. Curves that belong in the same chart are adjacent.
func Curves(results []bench.Result) []Curve {
	var curves []Curve
	for _, r := range results {
		if r.Workload.Growth.Of == "" {
			continue
		}
		for _, s := range r.Scores {
			for metric, m := range r.Workload.Metrics {
				if s.Err == nil && len(s.Samples) > 0 {
					curves = put(curves, r.Workload.Growth, m, s.Name, s.Median(metric))
				}
			}
		}
	}
	curves = slices.DeleteFunc(curves, func(c Curve) bool { return len(c.Sizes) < 2 })
	for i := range curves {
		curves[i].Exponent = exponent(curves[i].Sizes, curves[i].Costs)
	}
	return sorted(curves)
}

// put adds a point to the matching curve, creating the curve if necessary.
func put(curves []Curve, g bench.Growth, m bench.Metric, contender string, v float64) []Curve {
	c := Curve{With: g.Of, What: m.Name, Unit: m.Unit, Contender: contender}
	if !m.LessBetter {
		c.Unit, v = "ns", 1e9/v
		c.What = "time per " + strings.TrimSuffix(m.Name, "s")
	}
	if v <= 0 || math.IsInf(v, 0) {
		return curves // cannot be shown on a logarithmic scale
	}
	i := slices.IndexFunc(curves, func(o Curve) bool { return o.With == c.With && o.What == c.What && o.Contender == contender })
	if i < 0 {
		i = len(curves)
		curves = append(curves, c)
	}
	curves[i].Sizes = append(curves[i].Sizes, float64(g.Size))
	curves[i].Costs = append(curves[i].Costs, v)
	return curves
}

// sorted groups curves by chart, preserving the order of first appearance.
func sorted(curves []Curve) []Curve {
	first := make(map[[2]string]int)
	for i, c := range curves {
		key := [2]string{c.With, c.What}
		if _, ok := first[key]; !ok {
			first[key] = i
		}
	}
	slices.SortStableFunc(curves, func(a, b Curve) int {
		return cmp.Compare(first[[2]string{a.With, a.What}], first[[2]string{b.With, b.What}])
	})
	return curves
}

// exponent returns the slope of the least-squares line on a log-log scale.
func exponent(sizes, costs []float64) float64 {
	n := float64(len(sizes))
	var sx, sy, sxx, sxy float64
	for i := range sizes {
		x, y := math.Log(sizes[i]), math.Log(costs[i])
		sx, sy, sxx, sxy = sx+x, sy+y, sxx+x*x, sxy+x*y
	}
	return (n*sxy - sx*sy) / (n*sxx - sx*sx)
}
