package importer

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// defaultSpanRows bounds the memory of a span at about 100 MiB.
const defaultSpanRows = 1_000_000

// span is a run of rows that share their columns: a row that lacks one clears its value, even if a
// later row is the first to name it. A pipe's rows may be written by then, so the value is cleared
// afterwards. The bounds of a span depend on the input alone, and so does the stored result.
//
// A span has the rows of one full batch, or Options.SpanRows of a source that dataset.GainsColumns.
type span struct {
	long        bool // it has Options.SpanRows rows
	rows, bytes int  // that were flushed
	written     map[reportKey]struct{}
	after       int64 // last line of the previous span; 0 = there is none

	columns int // at the last flush
	keep    protocol.Keep
}

// reportKey is the identity of a report.
type reportKey struct {
	subject, reportType string
	reportDate          int64
	declareDate         protocol.Instant
}

func newSpan(src dataset.Source) span {
	return span{long: dataset.GainsColumns(src), written: map[reportKey]struct{}{}}
}

// endsWith reports whether a batch completes the span.
func (s *span) endsWith(b *batch, o *Options) bool {
	if s.long {
		return s.rows+b.rows() >= o.SpanRows
	}
	return s.rows+b.rows() >= o.BatchRows || s.bytes+b.bytes >= o.BatchBytes
}

// extendSpan adds a finished batch to the span, before it is written.
func (i *importer) extendSpan(b *batch) error {
	s := &i.span
	if s.written == nil {
		return nil
	}
	if err := i.clearLate(b); err != nil {
		return err
	}
	s.columns, s.keep = len(b.put.IDs), b.put.Keep
	if s.endsWith(b, &i.o) {
		s.rows, s.bytes, s.after = 0, 0, i.line
		clear(s.written)
		return nil
	}
	s.rows += b.rows()
	s.bytes += b.bytes
	for n := range b.put.Reports {
		r := &b.put.Reports[n]
		s.written[reportKey{r.Subject, r.Type, r.ReportDate, r.DeclareDate}] = struct{}{}
	}
	return nil
}

// clearLate clears the columns that a batch adds in the reports that the span has written.
func (i *importer) clearLate(b *batch) error {
	s := &i.span
	if len(s.written) == 0 && !s.long {
		return nil
	}
	put := protocol.Put{Table: i.o.Table.Name, Keep: protocol.Merge &^ (s.keep &^ b.put.Keep)}
	for _, id := range b.put.IDs[s.columns:] {
		if !slices.Contains(i.src.Created(), id) { // a new indicator has no values
			put.IDs = append(put.IDs, id)
		}
	}
	if len(put.IDs) == 0 && put.Keep == protocol.Merge {
		return nil
	}
	i.warnOfLate(&put)
	err := i.releaseWindow()
	i.inFlight.Wait()
	if err = cmp.Or(err, i.failed()); err != nil {
		return err
	}
	missing := slices.Repeat([]float64{protocol.Missing}, len(put.IDs))
	keys := slices.SortedFunc(maps.Keys(s.written), func(a, b reportKey) int { return cmp.Compare(a.subject, b.subject) })
	size := 0
	for n, key := range keys {
		r := protocol.Report{Subject: key.subject, Type: key.reportType, ReportDate: key.reportDate, DeclareDate: key.declareDate, Values: missing}
		put.Reports = append(put.Reports, r)
		size += reportBytes(&r)
		if len(put.Reports) < i.o.BatchRows && size < i.o.BatchBytes && n < len(keys)-1 {
			continue
		}
		if _, err := i.o.Pace.put(i.ctx, i.sink, &put); err != nil {
			return err
		}
		put.Reports, size = nil, 0
	}
	return nil
}

// warnOfLate names the columns that a write clears, since the summary does not count their values.
func (i *importer) warnOfLate(put *protocol.Put) {
	s := &i.span
	if i.o.OnWarning == nil || len(s.written) == 0 && s.after == 0 {
		return
	}
	names := slices.Clone(put.IDs)
	if put.Keep&protocol.KeepPeriod == 0 {
		names = append(names, "period")
	}
	if put.Keep&protocol.KeepYear == 0 {
		names = append(names, "year")
	}
	text := fmt.Sprintf("earlier lines lack the keys %q, so their reports lose any stored values of these", names)
	if s.after > 0 {
		text += fmt.Sprintf(", except up to line %d", s.after)
	}
	i.o.OnWarning(text + "; send all keys in the first line, or add -check if the pipe ends")
}
