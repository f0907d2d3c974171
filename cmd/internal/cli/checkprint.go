package cli

import (
	"io"

	"github.com/kamaitachi/kamaitachi/ingest/check"
	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
)

// findingBatch is the number of findings held in memory. A table repeats its header for each batch.
const findingBatch = 10_000

// findingPrinter prints findings in a format of -o, a batch at a time.
type findingPrinter struct {
	w       io.Writer
	format  string
	batch   []check.Finding
	started bool        // the JSON array is open
	frames  frameWriter // for the file formats
}

func (f *findingPrinter) add(finding *check.Finding) error {
	if f.batch = append(f.batch, *finding); len(f.batch) < findingBatch {
		return nil
	}
	return f.flush()
}

func (f *findingPrinter) flush() (err error) {
	g := findingGrid(f.batch)
	f.batch = f.batch[:0]
	switch {
	case f.format == "json":
		return f.printJSON(g)
	case f.format == "table" && len(g.rows) == 0:
		return nil
	case f.format == "table":
		return g.printTable(f.w)
	case f.frames == nil:
		if f.frames, err = newFrameWriter(termtext.Data(f.w), f.format, false, g.frame); err != nil {
			return err
		}
	}
	return f.frames.Write(g.frame)
}

func (f *findingPrinter) printJSON(g *grid) error {
	var text []byte
	for i := range g.rows {
		row, err := g.rowJSON(i)
		if err != nil {
			return err
		}
		separator := ",\n  "
		if !f.started {
			separator, f.started = "[\n  ", true
		}
		text = append(append(text, separator...), row...)
	}
	_, err := termtext.Data(f.w).Write(text)
	return err
}

// finish prints the last batch and ends the output.
func (f *findingPrinter) finish() error {
	err := f.flush()
	switch {
	case err != nil:
	case f.frames != nil:
		err = f.frames.Close()
	case f.started:
		_, err = io.WriteString(f.w, "\n]\n")
	case f.format == "json":
		_, err = io.WriteString(f.w, "[\n]\n")
	}
	return err
}

// findingGrid returns findings as a grid. The types of its frame do not depend on the rows.
func findingGrid(findings []check.Finding) *grid {
	const dateColumn, valueColumn = 2, 5
	g := &grid{columns: []string{"subject", "name", "report_date", "report_type", "indicator", "value", "rule", "reason"}}
	var dates []int64
	for i := range findings {
		f := &findings[i]
		dates = append(dates, f.ReportDate)
		g.rows = append(g.rows, []cell{textCell(f.Subject), textCell(f.Name), textCell(times.Format(f.ReportDate)), textCell(f.Type),
			{text: f.Indicator, none: f.Indicator == ""}, numberCell(f.Value), textCell(f.Rule), textCell(f.String())})
	}
	g.frame = g.guess()
	for i := range g.frame.Columns {
		g.frame.Columns[i].Type = dataframe.Text
	}
	g.frame.Columns[dateColumn] = dataframe.Column{Name: g.columns[dateColumn], Type: dataframe.Time, Integers: dates}
	g.frame.Columns[valueColumn].Type = dataframe.Number
	return g
}
