package importer

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// span is a run of rows that share their columns: a row that lacks one clears its value, even if a
// later row is the first to name it. A pipe's rows may be written by then, so the value is cleared
// afterwards. The bounds of a span depend on the input alone, and so does the stored result.
//
// A span has the rows of one full batch, or all rows of a source that dataset.GainsColumns.
type span struct {
	long        bool // it never ends
	rows, bytes int  // that were flushed
	written     writtenKeys
	after       int64 // last line of the previous span; 0 = there is none

	columns int // at the last flush
	keep    protocol.Keep
}

func newSpan(src dataset.Source, o *Options) span {
	return span{long: dataset.GainsColumns(src), written: writtenKeys{limit: o.SpanKeys, recent: map[reportKey]struct{}{}}}
}

// endsWith reports whether a batch completes the span.
func (s *span) endsWith(b *batch, o *Options) bool {
	return !s.long && (s.rows+b.rows() >= o.BatchRows || s.bytes+b.bytes >= o.BatchBytes)
}

// extendSpan adds a finished batch to the span, before it is written.
func (i *importer) extendSpan(b *batch) error {
	s := &i.span
	if s.written.recent == nil {
		return nil
	}
	if err := i.clearLate(b); err != nil {
		return err
	}
	s.columns, s.keep = len(b.put.IDs), b.put.Keep
	if s.endsWith(b, &i.o) {
		s.rows, s.bytes, s.after = 0, 0, i.line
		return s.written.reset()
	}
	s.rows += b.rows()
	s.bytes += b.bytes
	return s.written.add(b.put.Reports)
}

// clearLate clears the columns that a batch adds in the reports that the span has written.
func (i *importer) clearLate(b *batch) error {
	s := &i.span
	if s.written.empty() {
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
	size := 0
	send := func() error {
		_, err := i.o.Pace.put(i.ctx, i.sink, &put)
		put.Reports, size = nil, 0
		return err
	}
	err = s.written.each(func(key *protocol.Report) error {
		r := *key
		r.Values = missing
		put.Reports = append(put.Reports, r)
		size += reportBytes(&r)
		if len(put.Reports) < i.o.BatchRows && size < i.o.BatchBytes {
			return nil
		}
		return send()
	})
	if err != nil || len(put.Reports) == 0 {
		return err
	}
	return send()
}

// warnOfLate names the columns that a write clears, since the summary does not count their values.
func (i *importer) warnOfLate(put *protocol.Put) {
	s := &i.span
	if i.o.OnWarning == nil {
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
