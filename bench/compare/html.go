package compare

import (
	_ "embed" // the page
	"html/template"
	"io"

	"github.com/kamaitachi/kamaitachi/internal/term/benchfmt"
)

// pageText is the template of the web page, which loads no other files.
//
//go:embed page.html
var pageText string

var page = template.Must(template.New("page").Funcs(template.FuncMap{
	"number":  benchfmt.Number,
	"ratios":  ratioTable,
	"sides":   sideTable,
	"draw":    draw,
	"latency": latencyCurve,
}).Parse(pageText))

// WriteHTML writes the report as a self-contained web page with tables and SVG curves.
func (r *Report) WriteHTML(w io.Writer) error {
	return page.Execute(w, struct {
		*Report
		Summary, Shared string
		Run             *benchfmt.Table
		AllNotes        []string
	}{r, r.summary(), sharedCores, r.runTable(), r.reasons()})
}

// latencyCurve returns the latencies of a benchmark as a curve over percentiles, or nil if it has
// none.
func latencyCurve(c *ContestResult) *Curve {
	curve := &Curve{Title: "Latency", X: percentAxis, Y: "ms", LogY: true}
	for _, s := range c.Sides {
		if len(s.Latency) == 0 {
			continue
		}
		series := curve.series(s.Label)
		for _, q := range s.Latency {
			if q.Millis > 0 && q.Percent < 100 {
				series.add(q.Percent, q.Millis)
			}
		}
	}
	if len(curve.Series) == 0 {
		return nil
	}
	return curve
}
