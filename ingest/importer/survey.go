package importer

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// surveyedDates is the size of a sample from which further files are not read for their cadence.
const surveyedDates = 256

// Survey has what the files of one import say of their new table, so that its settings do not
// depend on which file comes first. The zero value is ready.
type Survey struct {
	// Wanted is an indicator that the table gets with its first write if any file has it, because a
	// setting refers to it. "" = there is none.
	Wanted string

	found  bool // A file has the indicator Wanted.
	listed bool // A report has one of the table's default types.
	timed  bool // A report date has a time of day.
	dated  bool // The sample suffices.
	dates  dateSample
}

// Found reports whether a file has the indicator Wanted. s may be nil.
func (s *Survey) Found() bool { return s != nil && s.found }

// Complete reports whether further rows cannot change the settings of a table.
func (s *Survey) Complete(t *protocol.Table) bool { return !s.needsRows(t) && !s.needsColumn() }

// Decides reports whether the files that were read give a table each setting that it has left open.
// Unlike Complete, it accepts a cadence from a small sample.
func (s *Survey) Decides(t *protocol.Table) bool {
	hasCadence := cmp.Or(t.Cadence, s.cadence(t)) != protocol.CadenceUnknown
	return hasCadence && !s.needsColumn() && (len(t.ReportTypes) == 0 || s.listed)
}

func (s *Survey) needsColumn() bool { return s.Wanted != "" && !s.found }

func (s *Survey) needsRows(t *protocol.Table) bool {
	return t.Cadence == protocol.CadenceUnknown && !s.dated && s.dates.size < sampledDates || len(t.ReportTypes) > 0 && !s.listed
}

// Read reads as much of a source as the settings of a table need. It skips bad rows, which the
// import reports.
func (s *Survey) Read(ctx context.Context, src dataset.Source, t *protocol.Table) error {
	next, stop := dataset.ReadAhead(src)
	defer stop()
	var own dateSample
	before, gains := s.dates.size, dataset.HasKeys(src)
	defer func() { s.endFile(&own, s.dates.size > before) }()
	for more := true; more && ctx.Err() == nil; more = s.needsRows(t) || gains && s.needsColumn() {
		rec, err := next()
		s.found = s.found || s.needsColumn() && slices.Contains(src.Columns(), s.Wanted)
		_, bad := errors.AsType[*dataset.RowError](err)
		switch {
		case err == io.EOF:
			return nil
		case err != nil && !bad:
			return err
		case !bad && !rec.NoReport && !rec.Empty:
			own.add(&rec.Report)
			s.add(rec, t)
		}
	}
	return ctx.Err()
}

func (s *Survey) add(rec *dataset.Record, t *protocol.Table) {
	if !s.dated {
		s.dates.add(&rec.Report)
	}
	s.timed = s.timed || rec.Timing.Recency.HasReportTime()
	s.listed = s.listed || slices.Contains(t.ReportTypes, cmp.Or(rec.Report.Type, t.DefaultReportType, protocol.DefaultReportType))
}

// endFile decides whether the sample suffices. own is the sample of the last file alone, and grown
// says that this file has added to the common sample.
func (s *Survey) endFile(own *dateSample, grown bool) {
	if s.dated || own.size == 0 {
		return
	}
	if !grown && s.dates.cadence() == protocol.CadenceUnknown { // Each subject of the sample has one date.
		s.dates, grown = *own, true
	}
	s.dated = s.dates.cadence() != protocol.CadenceUnknown && (!grown || s.dates.size >= surveyedDates)
}

// cadence returns the cadence that the files suggest. For times of day, see confirmDaily.
func (s *Survey) cadence(t *protocol.Table) protocol.Cadence {
	cadence := s.dates.cadence()
	if cadence == protocol.CadenceUnknown && s.timed && t.MarketZone != "" && !t.LocalMidnights {
		return protocol.CadenceDay
	}
	return cadence
}
