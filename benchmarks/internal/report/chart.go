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
	barHeight    = 5.5 * vg.Millimeter // including the gap
	titleHeight  = 9 * vg.Millimeter   // including the padding above it
)

// HasLeads reports whether results include any of the metrics that [Chart] draws.
func HasLeads(results []bench.Result) bool { return len(leadResults(results)) > 0 }

// Chart writes an SVG image with a bar chart for each of the page's leading metrics.
func Chart(w io.Writer, results []bench.Result) error {
	rows := slices.Collect(slices.Chunk(leadResults(results), chartColumns))
	var height vg.Length
	for _, row := range rows {
		height += rowHeight(row)
	}
	canvas := vgsvg.New(chartColumns*12*vg.Centimeter, height)
	rest := draw.New(canvas)
	rest.SetColor(color.White) // so that it is readable on a dark page
	rest.Fill(rest.Path())
	for _, row := range rows {
		height -= rowHeight(row)
		if err := drawRow(draw.Crop(rest, 0, 0, height, 0), row); err != nil {
			return err
		}
		rest.Max.Y = rest.Min.Y + height
	}
	_, err := canvas.WriteTo(w)
	return err
}

// mostBars returns the number of bars that each panel of a row has room for, so that all bars are equally far apart.
func mostBars(row []leadResult) (most int) {
	for _, r := range row {
		most = max(most, len(r.Scores))
	}
	return most
}

func rowHeight(row []leadResult) vg.Length { return titleHeight + vg.Length(mostBars(row))*barHeight }

// drawRow draws the panels of a row side by side.
func drawRow(c draw.Canvas, row []leadResult) error {
	tiles := draw.Tiles{Rows: 1, Cols: chartColumns, PadX: 8 * vg.Millimeter,
		PadTop: 3 * vg.Millimeter, PadLeft: 3 * vg.Millimeter, PadRight: 3 * vg.Millimeter}
	for i, r := range row {
		p, err := bars(r, mostBars(row))
		if err != nil {
			return err
		}
		p.Draw(tiles.At(c, i, 0))
	}
	return nil
}

// bars returns the chart of one metric, with this library's bar at the top, and room for the given number of bars.
func bars(r leadResult, room int) (*plot.Plot, error) {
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
	p.Y.Tick.Marker, p.Y.Tick.Label.Font, p.Y.Tick.Length, p.Y.Width = names, sans, 0, 0
	p.Y.Padding = 4 * vg.Millimeter // a browser's font may be wider than this one
	p.X.Max, p.Y.Min, p.Y.Max = 1.2*p.X.Max, 0.5-float64(room), 0.5
	return p, nil
}
