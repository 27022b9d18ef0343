package report

import (
	"image/color"
	"io"
	"slices"

	"gonum.org/v1/plot"
	"gonum.org/v1/plot/font"
	"gonum.org/v1/plot/plotter"
	"gonum.org/v1/plot/text"
	"gonum.org/v1/plot/vg"
	"gonum.org/v1/plot/vg/draw"
	"gonum.org/v1/plot/vg/vgsvg"

	"github.com/protocluster/workshop/benchmarks/internal/bench"
)

const (
	chartColumns = 2
	mostBars     = 6 // every panel has room for this many, so that all bars are equally thick
)

// HasLeads reports whether results include any of the metrics that [Chart] draws.
func HasLeads(results []bench.Result) bool { return len(leadResults(results)) > 0 }

// Chart writes an SVG image with a bar chart for each of the page's leading metrics.
func Chart(w io.Writer, results []bench.Result) error {
	var panels []*plot.Plot
	for _, r := range leadResults(results) {
		p, err := bars(r)
		if err != nil {
			return err
		}
		panels = append(panels, p)
	}
	rows := (len(panels) + chartColumns - 1) / chartColumns
	canvas := vgsvg.New(chartColumns*12*vg.Centimeter, vg.Length(rows)*4.2*vg.Centimeter)
	c := draw.New(canvas)
	c.SetColor(color.White) // so that it is readable on a dark page
	c.Fill(c.Path())
	tiles := draw.Tiles{Rows: rows, Cols: chartColumns, PadX: 8 * vg.Millimeter, PadY: 3 * vg.Millimeter,
		PadTop: 3 * vg.Millimeter, PadLeft: 3 * vg.Millimeter, PadRight: 3 * vg.Millimeter}
	var grid [][]*plot.Plot
	for row := range slices.Chunk(panels, chartColumns) {
		grid = append(grid, append(row, make([]*plot.Plot, chartColumns-len(row))...))
	}
	for i, tile := range slices.Concat(plot.Align(grid, tiles, c)...)[:len(panels)] {
		panels[i].Draw(tile)
	}
	_, err := canvas.WriteTo(w)
	return err
}

// bars returns the chart of one metric, with this library's bar at the top.
func bars(r leadResult) (*plot.Plot, error) {
	m, p := r.Workload.Metrics[r.metric], plot.New()
	var names plot.ConstantTicks
	var values plotter.XYLabels
	for i, s := range r.Scores {
		value := 0.0
		if s.Err == nil && len(s.Samples) > 0 {
			value = s.Median(r.metric)
		}
		bar, err := plotter.NewBarChart(plotter.Values{value}, 4*vg.Millimeter)
		if err != nil {
			return nil, err
		}
		bar.Horizontal, bar.XMin, bar.LineStyle.Width, bar.Color = true, float64(-i), 0, color.Gray{Y: 0xb4}
		if i == 0 {
			bar.Color = color.RGBA{G: 0x7d, B: 0x9c, A: 0xff}
		}
		p.Add(bar)
		names = append(names, plot.Tick{Value: bar.XMin, Label: s.Name})
		values.XYs, values.Labels = append(values.XYs, plotter.XY{X: value, Y: bar.XMin}), append(values.Labels, cell(s, r.metric, m.Unit))
	}
	labels, err := plotter.NewLabels(values)
	if err != nil {
		return nil, err
	}
	sans := font.Font{Typeface: "Liberation", Variant: "Sans", Size: 9}
	labels.Offset.X = vg.Millimeter
	for i := range labels.TextStyle {
		labels.TextStyle[i].Font, labels.TextStyle[i].YAlign = sans, text.YCenter
	}
	p.Add(labels)
	p.HideX()
	p.Title.Text, p.Title.TextStyle.Font = r.caption+direction(m), font.From(sans, 11)
	p.Y.Tick.Marker, p.Y.Tick.Label.Font, p.Y.Tick.Length, p.Y.Width, p.Y.Padding = names, sans, 0, 0, 2*vg.Millimeter
	p.X.Max, p.Y.Min, p.Y.Max = 1.2*p.X.Max, 0.5-float64(max(mostBars, len(r.Scores))), 0.5
	return p, nil
}
