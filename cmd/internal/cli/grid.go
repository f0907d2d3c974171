package cli

import (
	"bytes"
	"cmp"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/internal/term/table"
	"github.com/kamaitachi/kamaitachi/internal/term/termtext"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// cell is one field of a printed row: a text, a number, or nothing.
type cell struct {
	text   string
	number bool // text is a JSON number
	none   bool
	right  bool // a table aligns its column to the right
}

func textCell(s string) cell { return cell{text: s} }

func intCell(n int64) cell { return cell{text: strconv.FormatInt(n, 10), number: true} }

// numberCell prints a value as encoding/json does.
func numberCell(v float64) cell {
	if v != v {
		return cell{none: true}
	}
	text, err := json.Marshal(v)
	if err != nil {
		return cell{text: fmt.Sprint(v)}
	}
	return cell{text: string(text), number: true}
}

// value returns the number of a cell; ok is false if it is a text.
func (c cell) value() (v float64, ok bool) {
	if c.none {
		return protocol.Missing, true
	}
	v, err := strconv.ParseFloat(c.text, 64)
	return v, c.number && err == nil
}

// grid is an answer as rows and columns, printed in one of the formats.
type grid struct {
	notices []protocol.Notice  // printed to standard error, after the rows
	renamed []protocol.Renamed // printed to standard error, before the rows
	columns []string
	rows    [][]cell
	frame   *dataframe.Frame // the same with its types, for the formats of files; nil = they are guessed

	// more is true if the default limit has left out rows, and no other message says so.
	more bool

	expressions []string // of each row's value, in an explanation
}

// formats are the values of -o.
const formats = "table, json, csv, ndjson, arrow or parquet"

// outputFlag defines -o.
func (l *link) outputFlag(f *pflag.FlagSet) *string {
	format := f.String("o", cmp.Or(l.format, "table"), "output `format`: "+formats)
	choices(f, "o", "table", "json", formatCSV, formatNDJSON, formatArrow, formatParquet)
	return format
}

// checkFormat refuses an unknown value of -o.
func checkFormat(format string) error {
	switch format {
	case "table", "json", formatCSV, formatNDJSON, formatArrow, formatParquet:
		return nil
	}
	return usageError("-o %q: want %s", format, formats)
}

func (g *grid) print(w io.Writer, format string) error {
	err := checkFormat(format)
	if err == nil {
		err = checkTerminal(w, format)
	}
	if err != nil {
		return err
	}
	if format == "table" {
		return g.printTable(w)
	}
	w, g.columns = termtext.Data(w), dataframe.UniqueNames(g.columns)
	switch format {
	case "json":
		return g.printJSON(w)
	case formatCSV:
		return g.printCSV(w)
	}
	return g.printTyped(w, format)
}

func (g *grid) printTable(w io.Writer) error {
	t := table.New(g.columns...)
	for _, row := range g.rows {
		cells := make([]string, len(row))
		for i, c := range row {
			if cells[i] = c.text; c.none {
				cells[i] = "-"
			}
			if c.right {
				t.AlignRight(i)
			}
		}
		t.Row(cells...)
	}
	return t.Write(w)
}

// printJSON prints an array of objects, without fields that have no value.
func (g *grid) printJSON(w io.Writer) error {
	var b bytes.Buffer
	b.WriteString("[")
	for i := range g.rows {
		if i > 0 {
			b.WriteString(",")
		}
		row, err := g.rowJSON(i)
		if err != nil {
			return err
		}
		b.WriteString("\n  ")
		b.Write(row)
	}
	b.WriteString("\n]\n")
	_, err := w.Write(b.Bytes())
	return err
}

// rowJSON returns a row as an object, without fields that have no value.
func (g *grid) rowJSON(row int) ([]byte, error) {
	b := bytes.NewBufferString("{")
	for j, c := range g.rows[row] {
		if c.none {
			continue
		}
		if b.Len() > 1 {
			b.WriteString(", ")
		}
		if err := writeMember(b, g.columns[j], c); err != nil {
			return nil, err
		}
	}
	return append(b.Bytes(), '}'), nil
}

func writeMember(b *bytes.Buffer, name string, c cell) error {
	key, err := json.Marshal(name)
	if err != nil {
		return err
	}
	value := []byte(c.text)
	if !c.number {
		if value, err = json.Marshal(c.text); err != nil {
			return err
		}
	}
	b.Write(key)
	b.WriteString(": ")
	b.Write(value)
	return nil
}

func (g *grid) printCSV(w io.Writer) error {
	c := csv.NewWriter(w)
	record := make([]string, len(g.columns))
	for i, name := range g.columns {
		record[i] = dataframe.Guarded(name)
	}
	if err := c.Write(record); err != nil {
		return err
	}
	for _, row := range g.rows {
		for i := range row {
			if record[i] = row[i].text; !row[i].number {
				record[i] = dataframe.Guarded(row[i].text)
			}
		}
		if err := c.Write(record); err != nil {
			return err
		}
	}
	c.Flush()
	return c.Error()
}

// resultGrid returns a result as a grid: subject, name, report, values.
func resultGrid(r *protocol.Result) *grid {
	g := &grid{columns: []string{"subject", "name"}, frame: resultFrame(r), renamed: r.Renamed}
	if len(r.Heads) > 0 {
		g.columns = append(g.columns, "report_date", "report_type", "declare_date", "period", "year")
	}
	g.columns = append(g.columns, r.IDs...)
	for i, s := range r.Subjects {
		row := []cell{textCell(s.Key), textCell(s.Name)}
		if len(r.Heads) > 0 {
			row = append(row, headCells(&r.Heads[i])...)
		}
		for c := range r.IDs {
			row = append(row, numberCell(r.Value(i, c)))
		}
		g.rows = append(g.rows, row)
	}
	return g
}

func headCells(h *protocol.Head) []cell {
	declared := cell{none: true}
	if h.DeclareDate.Given {
		declared = textCell(string(protocol.AppendDay(nil, h.DeclareDate.Seconds)))
	}
	return []cell{textCell(times.Format(h.ReportDate)), textCell(h.Type), declared,
		textCell(h.Period), intCell(int64(h.Year))}
}

func subjectGrid(subjects []*protocol.Subject) *grid {
	g := &grid{columns: []string{"subject", "name", "status", "listing_date", "category", "topics", "tags", "fiscal_year_end"},
		frame: dataframe.OfSubjects(subjects)}
	for _, s := range subjects {
		tags := make([]string, len(s.Tags))
		for i, t := range s.Tags {
			tags[i] = t.Kind + "=" + t.Text
		}
		g.rows = append(g.rows, []cell{textCell(s.Key), textCell(s.Name), textCell(s.Status), textCell(s.ListingDate),
			textCell(s.Category), textCell(strings.Join(s.Topics, ";")), textCell(strings.Join(tags, ";")), monthCell(s.FiscalYearEnd)})
	}
	return g
}

// monthCell returns a month; 0 = none.
func monthCell(month uint8) cell {
	if month == 0 {
		return cell{none: true}
	}
	return intCell(int64(month))
}

func valueGrid(column string, values []protocol.ValueCount) *grid {
	g := &grid{columns: []string{column, "subjects"}}
	for _, v := range values {
		g.rows = append(g.rows, []cell{textCell(v.Value), intCell(int64(v.Subjects))})
	}
	return g
}

func tableGrid(tables []*protocol.Table) *grid {
	g := &grid{columns: []string{"table", "name", "id", "code", "title", "unit", "kind"}}
	for _, t := range tables {
		for _, ind := range t.Indicators {
			if ind.Retired {
				continue // it was deleted
			}
			g.rows = append(g.rows, []cell{intCell(int64(t.Number)), textCell(t.Name), textCell(ind.ID),
				textCell(ind.Code), textCell(ind.Title), textCell(ind.Unit), textCell(ind.Kind.String())})
		}
	}
	return g
}

func statGrid(stats []protocol.Stat) *grid {
	g := &grid{columns: []string{"name", "value"}}
	for _, s := range stats {
		value := numberCell(s.Number)
		if s.Text != "" {
			value = textCell(s.Text)
		}
		g.rows = append(g.rows, []cell{textCell(s.Name), value})
	}
	return g
}
