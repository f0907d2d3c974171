package dataset

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
)

// Sampled is an Input that may be an open pipe, whose rows must not wait for a full sample.
type Sampled interface {
	// SampleBytes returns the length of the whole lines that can be read without waiting, and that
	// suffice to open the source; 0 = the input is read like a file.
	SampleBytes() int
	// Hold gives the reason why rows that have arrived depend on the next reads; nil = none do.
	Hold(reason error)
	// AwaitQuote says that the next reads continue a quoted cell in the record of a line; 0 = they
	// do not. holdsRow is set if the last line in the cell looks like a row.
	AwaitQuote(line int64, holdsRow bool)
}

// NeedsEnd reports whether a source reads all of its input before its first report.
func NeedsEnd(src Source) bool {
	_, long := src.(*pivot)
	return long
}

// HasKeys reports whether any row of a source, even a bad row, can add columns.
func HasKeys(src Source) bool {
	_, isNDJSON := unwrap(src).(*ndjsonSource)
	t, isTable := unwrap(src).(*tableSource)
	return isNDJSON || isTable && t.lines != nil
}

// unwrap returns a source without its file.
func unwrap(src Source) Source {
	if w, ok := src.(interface{ Unwrap() Source }); ok {
		return w.Unwrap()
	}
	return src
}

// lateSample collects the sample of a pipe while its rows are imported, so that spellings which
// the first lines left open are still learned. A nil value belongs to a file.
type lateSample struct {
	scan    *scanner
	numbers cells.Numbers // before anything was learned
	rows    []Row
	size    int
	ended   bool      // the input has no further rows
	learned int       // number of rows that the assembler has learned from
	ahead   []heldRow // read by teach, and not yet returned by next
	failure error     // the first of the current row, so that one wait has one reason

	previewed int64 // last line that the assembler has learned from at its start
	seen      spellings
	returned  []Row // by next, until it leaves the sample; a bad row has no fields
	repeat    int   // number of rows at the end of returned that must be read again
	onWarning func(text string)
}

// begin starts the sample after the header. preview has the rows that have arrived.
func (l *lateSample) begin(numbers cells.Numbers, header []string, preview []Row, onWarning func(text string)) {
	l.numbers, l.size, l.seen, l.onWarning = numbers, len(strings.Join(header, ","))+1, spellings{}, onWarning
	if len(preview) > 0 {
		l.previewed = preview[len(preview)-1].Line
	}
}

func (l *lateSample) full() bool {
	return l.ended || l.size >= sampleBytes && len(l.rows) >= sampleLines
}

// next sets t.row to the next row.
func (l *lateSample) next(t *tableSource) error {
	l.failure = nil
	if l.repeat > 0 {
		l.rewind()
	}
	var err error
	switch {
	case len(l.ahead) > 0:
		t.row, err, l.ahead = l.ahead[0].Row, l.ahead[0].err, l.ahead[1:]
	case l.full():
		l.returned = nil
		return l.read(t)
	default:
		err = l.read(t)
	}
	if err != nil {
		return err
	}
	l.returned = append(l.returned, t.row.Clone())
	if l.seen.add(t.Assembler, &t.row) && t.row.Line > l.previewed {
		return l.relearn(t)
	}
	return nil
}

// read reads t.row from the input, and adds it to the sample unless that is full.
func (l *lateSample) read(t *tableSource) error {
	err := t.read()
	// At the end, the keys of lines that had only nulls remain.
	if t.lines != nil && (err == nil && len(t.row.Fields) > t.width || err == io.EOF && t.lines.widest.width > t.width) {
		wider := t.lines.widest
		if conflict := wider.extends(t.Assembler); conflict == nil {
			wider.numbers, wider.guesses, wider.marksAbsent = t.numbers, t.guesses, t.marksAbsent
			t.Assembler, l.learned = wider, 0
		} else if err == nil {
			return t.bad(t.row.Line, "", "", conflict)
		}
	}
	if err != nil {
		err = t.unreadable(err)
		l.ended = !isRowError(err)
		l.size++
		return err
	}
	if !l.full() {
		l.rows = append(l.rows, t.row.Clone())
		l.size += t.sampledBytes()
	}
	return nil
}

// sampledBytes returns the share of t.row in the sample of a file.
func (t *tableSource) sampledBytes() (size int) {
	for _, field := range t.row.Fields {
		size += len(field) + 1
	}
	switch {
	case t.csv == nil:
		return size + 1
	case t.csv.scan.only != nil:
		return t.csv.scan.start - t.csv.scan.from
	}
	return size
}

// teach passes the sample to a source that has failed to read t.row. It waits for further rows if
// they could explain the cell. It reports whether another attempt may succeed.
func (l *lateSample) teach(t *tableSource, failure error) bool {
	if l == nil {
		return false
	}
	wait := l.learned == len(l.rows)
	if wait && (l.full() || !l.undecided(t, failure)) {
		if n := len(l.returned); n > 0 && t.spread == nil { // otherwise the row may have good cells
			l.returned[n-1].Fields = nil
		}
		return false
	}
	current := t.row.Clone()
	l.failure = cmp.Or(l.failure, failure)
	l.scan.live.Hold(l.failure)
	for ; !l.full() && (wait || l.hasArrived(t)); wait = false {
		err := l.read(t)
		l.ahead = append(l.ahead, heldRow{t.row.Clone(), err})
	}
	l.scan.live.Hold(nil)
	t.row = current
	t.fitRow()
	t.cellTypes = t.row.Types
	l.learned = len(l.rows)
	return l.relearn(t) == nil
}

// hasArrived reports whether a row can be read without waiting.
func (l *lateSample) hasArrived(t *tableSource) bool {
	if r, ok := t.table.(*replayed); ok {
		return len(r.held) > 0 || !t.lines.wouldWait()
	}
	return !l.scan.wouldWait()
}

// decisiveNumbers has a cell for each thing that a sample can show about numbers.
var decisiveNumbers = []string{"1,234.5", "1.234,5", ": c"}

// undecided reports whether further rows could make the cell of an error valid. A cell that is bad
// in every reading must not delay the rows behind it.
func (l *lateSample) undecided(t *tableSource, failure error) bool {
	bad, ok := errors.AsType[*RowError](failure)
	if !ok || bad.Skip {
		return false
	}
	text := trim(bad.Value)
	if errors.Is(bad, ErrNumber) || errors.Is(bad, ErrTwoNumbers) {
		values := t.textsIn(l.rows, t.valueFields())
		return slices.ContainsFunc(decisiveNumbers, func(later string) bool {
			numbers := l.numbers
			numbers.Learn(append(values, later))
			_, err := numbers.Parse(text)
			return err == nil
		})
	}
	needsNoLayout := func(date string) bool { return len(cells.Layouts(date)) == 0 }
	if !errors.Is(bad, ErrDate) || needsNoLayout(text) {
		return false
	}
	dates := t.textsIn(l.rows, t.fieldsOf(kindReportDate, kindDeclareDate))
	layouts := cells.DateLayouts(slices.DeleteFunc(dates, needsNoLayout))
	return len(layouts) > 1 && slices.ContainsFunc(layouts, func(layout string) bool { return strings.Contains(layout, "YYYY") })
}

// undecidedColumn returns an error if later lines could change what the first rows mean.
func (t *tableSource) undecidedColumn(header []string, m *Mapping) error {
	short := t.late.scan.live.SampleBytes() < 16*sampleBytes // JSON is much longer than its values
	for _, name := range t.Created() {
		mapped := !m.Empty() && m.mentions(name)
		if reservedFor(name) != "" && !mapped && slices.Contains(header, name) && short {
			return twoMeanings(name)
		}
	}
	if t.lines == nil {
		return nil
	}
	fillsEmpty := func(act *action) bool { return act.fallback != "" || act.kind == kindReportType && m.absentType != "" }
	for _, name := range m.optional {
		if !slices.Contains(header, name) && slices.ContainsFunc(m.uses[name], fillsEmpty) {
			return fmt.Errorf("the mapping's default depends on whether any line has the key %q", name)
		}
	}
	return nil
}
