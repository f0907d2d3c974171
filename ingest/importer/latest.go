package importer

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// A market zone gives rows with different times one identity. Rows of one identity are written in
// source order, so the latest time wins if each row that follows a later time is dropped.

// maxTimedReports bounds the memory of Latest, which takes 20 to 40 bytes for each report.
const maxTimedReports = 32 << 20

// ErrCadence means that the dates of a new table with a market zone do not show how to store them.
var ErrCadence = errors.New("specify the cadence of the new table with -cadence")

// Latest remembers the latest time of each report across the files of one import into one table.
// The zero value is ready.
type Latest struct {
	ids     identities
	current fileTimes
	earlier []fileTimes // one for each list of columns
	size    int         // of earlier
	rivals  []fileTimes // those of earlier whose values the current file would overwrite
}

// fileTimes has the reports with a time of day that some files have, by the hash of their identity.
type fileTimes struct {
	columns []string
	times   map[uint64]dataset.Recency
}

// begin starts a reading of the current file, which may be read more than once.
func (l *Latest) begin(t *protocol.Table) {
	if len(l.earlier) == 0 {
		l.ids = newIdentities(t)
	}
	l.current, l.rivals = fileTimes{times: map[uint64]dataset.Recency{}}, nil
}

// NextFile ends the current file, if there is one.
func (l *Latest) NextFile() {
	at := slices.IndexFunc(l.earlier, func(f fileTimes) bool { return slices.Equal(f.columns, l.current.columns) })
	if at >= 0 {
		l.size -= len(l.earlier[at].times)
		maps.Copy(l.earlier[at].times, l.current.times)
		l.size += len(l.earlier[at].times)
	} else if len(l.current.times) > 0 {
		l.earlier, l.size = append(l.earlier, l.current), l.size+len(l.current.times)
	}
	l.current = fileTimes{}
}

// setColumns finds the rivals. Files without a common column complete each other's reports.
func (l *Latest) setColumns(columns []string, replace bool) {
	if len(columns) == len(l.current.columns) {
		return
	}
	l.current.columns = slices.Clone(columns)
	l.rivals = slices.DeleteFunc(slices.Clone(l.earlier), func(f fileTimes) bool {
		return !replace && !slices.ContainsFunc(f.columns, func(id string) bool { return slices.Contains(columns, id) })
	})
}

func (l *Latest) len() int { return l.size + len(l.current.times) }

// add notes a row, and returns the latest time of its report before that; 0 = none.
func (l *Latest) add(r *protocol.Report, own dataset.Recency) dataset.Recency {
	hash := l.ids.hash(l.ids.text(r.Subject), l.ids.text(cmp.Or(r.Type, l.ids.defaultType)), r.ReportDate, r.DeclareDate)
	before := l.current.times[hash]
	for _, f := range l.rivals {
		before = max(before, f.times[hash])
	}
	if own != 0 && own >= before && (before != 0 || l.len() < maxTimedReports) {
		l.current.times[hash] = own
	}
	return before
}

// MarketDays says what the market zone of a table did to the rows of an import.
type MarketDays struct {
	// Merged counts the rows that gave way to a later time of their day.
	Merged      int
	FirstMerged string
	Dropped     int // of Merged: rows that were not written at all

	Reports   int  // rows with a report
	Timed     int  // of Reports: those whose report date had a time of day
	MovedBack int  // of Timed: see dataset.Timing
	Overflow  bool // Latest has reached its limit
}

// Warnings returns what the user should know.
func (m *MarketDays) Warnings() (texts []string) {
	if m.Merged > 0 {
		texts = append(texts, fmt.Sprintf("%d rows are merged with others of the same day in the market zone, and the latest time wins; "+
			"the first is on %s", m.Merged, m.FirstMerged))
	}
	if m.MovedBack > 0 && m.MovedBack == m.Reports {
		texts = append(texts, dataset.MovedBackWarning)
	}
	if m.Overflow {
		texts = append(texts, fmt.Sprintf("beyond %d reports with a time of day, the last row of a day wins; sort the rows by time", maxTimedReports))
	}
	return texts
}

func (m *MarketDays) countMerged(rec *dataset.Record, rows int) {
	if m.Merged == 0 && rows > 0 {
		m.FirstMerged = described(rec)
	}
	m.Merged += rows
}

// outdated counts a report of a table with a market zone, and reports whether an earlier row of it
// has a later time.
func (i *importer) outdated(rec *dataset.Record) bool {
	m, latest, own := &i.sum.MarketDays, i.o.Latest, rec.Timing.Recency
	if m.Reports++; m.Reports == 1 {
		latest.begin(&i.table)
	}
	if own == 0 && latest.len() == 0 {
		return false
	}
	if own.HasReportTime() {
		m.Timed++
	}
	if rec.Timing.MovedBack {
		m.MovedBack++
	}
	m.countMerged(rec, int(rec.Timing.Merged))
	latest.setColumns(i.src.Columns(), i.o.Replace)
	before := latest.add(&rec.Report, own)
	m.Overflow = latest.len() >= maxTimedReports
	if before != 0 && before != own {
		m.countMerged(rec, 1)
	}
	if own < before {
		m.Dropped++
	}
	return own < before
}

// confirmDaily makes a new table without a cadence daily if its report times were read as days. In
// any other table, the next import of the same rows would store them under other dates.
func (i *importer) confirmDaily() error {
	if i.sum.MarketDays.Timed == 0 || i.table.Cadence != protocol.CadenceUnknown || i.table.LocalMidnights {
		return nil
	}
	if cmp.Or(i.sum.Cadence, protocol.CadenceDay) != protocol.CadenceDay {
		return fmt.Errorf("the report dates have times of day but are not days apart, and only a daily table stores them as days of its "+
			"market zone: %w", ErrCadence)
	}
	i.sum.Cadence, i.sum.Daily = protocol.CadenceDay, true
	return nil
}
