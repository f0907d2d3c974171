package detect

import (
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/ingest/detect/outline"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// preview is what an import of the sample with a proposed mapping would store.
type preview struct {
	outline.Outline
	open    []string // the questions of the mapping
	blocked []string // those without whose answers nothing can be read
	err     error    // why the sample cannot be read

	reports                  int
	early, repeats, rejected tally
}

// tally counts rows, and describes the first of them.
type tally struct {
	n     int
	first string
}

func (t *tally) add(format string, args ...any) {
	if t.n++; t.n == 1 {
		t.first = fmt.Sprintf(format, args...)
	}
}

// standIns answer questions for the preview, which omits what depends on the answer. An empty
// answer deletes the line.
var standIns = map[string]string{"subject": "=subject", "date": "=2000-01-01", "indicator": "=value", "percent": "number",
	"time-zone": "UTC", "declare-date": "", "missing": ""}

var questionLine = regexp.MustCompile(`(?m)^([a-z-]+) = \?( +;.*)?$`)

// newPreview reads a sample as an import into a new table does.
func newPreview(s *Sample, m *Mapping) *preview {
	p := &preview{}
	text := questionLine.ReplaceAllStringFunc(m.Text, func(line string) string {
		word, _, _ := strings.Cut(line, " ")
		p.open = append(p.open, word)
		answer, ok := standIns[word]
		if !ok {
			p.blocked = append(p.blocked, word)
		}
		if answer == "" {
			return ""
		}
		return word + " = " + answer
	})
	m.Provisional = text
	if p.blocked == nil {
		p.err = p.read(s, text)
	}
	return p
}

func (p *preview) read(s *Sample, text string) error {
	m, err := dataset.ParseMapping([]byte(text), "above")
	if err != nil {
		return err
	}
	o := dataset.SourceOptions{Name: s.Name, Mapping: m, Create: true, Table: protocol.Table{MarketZone: m.MarketZone()}}
	m.Describe(&o.Table)
	src, err := s.Open(o)
	if err != nil {
		return err
	}
	seen, seed := map[uint64]bool{}, maphash.MakeSeed()
	var rec dataset.Record
	for {
		err := src.Next(&rec)
		switch bad, isBad := errors.AsType[*dataset.RowError](err); {
		case err == io.EOF:
			return nil
		case isBad && bad.Skip:
		case isBad:
			p.rejected.add("%v", bad)
		case err != nil:
			return err
		case rec.NoReport:
			p.AddSubject(rec.Report.Subject)
		default:
			r := &rec.Report
			id := maphash.Comparable(seed, identity{r.Subject, r.Type, r.ReportDate, r.DeclareDate})
			p.add(&rec, seen[id])
			seen[id] = true
		}
	}
}

// identity is what tells the reports of a table apart.
type identity struct {
	subject, reportType string
	date                int64
	declared            protocol.Instant
}

func (p *preview) add(rec *dataset.Record, repeats bool) {
	r := &rec.Report
	if repeats {
		p.repeats.add("line %d", rec.Line)
		return
	}
	p.Add(r.Subject, r.ReportDate)
	p.reports++
	if r.DeclareDate.Given && r.DeclareDate.Seconds < protocol.DayStart(r.ReportDate) && !slices.Contains(p.open, "date") {
		p.early.add("line %d", rec.Line)
	}
}

// write adds the preview to a mapping as comments, and lists its questions and faults. scope says
// how much of the file was read.
func (p *preview) write(m *Mapping, scope string) {
	title, lines := "With this mapping, "+scope+" would store:", p.Lines()
	noSubject, noDate := slices.Contains(p.open, "subject"), slices.Contains(p.open, "date")
	if noSubject && noDate {
		p.blocked = append(p.blocked, "subject", "date")
	}
	var faults []string
	switch {
	case p.blocked != nil:
		title, lines = "To see what this mapping would store, repeat -detect with the answers as flags, or import with -dry-run.", nil
	case p.err != nil:
		title, lines, faults = "This mapping would store nothing:", nil, []string{fmt.Sprintf("the import would fail: %v", p.err)}
	case noSubject && p.reports > 0:
		lines = []string{"subjects: not chosen yet", lines[1], fmt.Sprintf("reports: %d", p.reports+p.repeats.n)}
	case noSubject:
		lines = []string{"subjects: not chosen yet"}
	case noDate:
		lines = []string{lines[0], "dates: not chosen yet"}
	case p.repeats.n > 0:
		lines = append(lines, fmt.Sprintf("%d rows would replace an earlier row with the same subject and dates, first on %s", p.repeats.n, p.repeats.first))
	}
	if p.blocked == nil && p.rejected.n > 0 && (!noSubject || p.reports > 0) { // a list cannot be read with a constant subject
		faults = append(faults, fmt.Sprintf("%d rows would be rejected, first %s", p.rejected.n, p.rejected.first))
	}
	if p.early.n > 0 {
		faults = append(faults, fmt.Sprintf("%d rows are published before their report date, first on %s, so backtests would see them too "+
			"early; correct those rows, or choose other columns with -date and -declare-date", p.early.n, p.early.first))
	}
	m.Text = strings.TrimRight(m.Text, "\n") + "\n\n; " + title + "\n"
	for _, line := range slices.Concat(lines, faults) {
		m.Text += ";   " + oneLine(line) + "\n"
	}
	m.Questions, m.Warnings = p.open, append(m.Warnings, faults...)
}
