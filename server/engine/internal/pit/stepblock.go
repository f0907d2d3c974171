package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// This file reads the values of steps, so that the argument of a function over time is evaluated on
// steps in the same way as on subjects. A block of steps consists of pieces. A piece is a range of
// rows whose reports are adjacent in one series, so the values of a piece can usually be read as
// one range of a column.

// stepBlock is a block of steps. It implements expr.Source. The expression compiler guarantees that
// it is asked only for reports of the steps' own table.
type stepBlock struct {
	*steps
	// len is the number of rows, and members is the set of rows that have reports.
	len     int
	members expr.Bits
	pieces  []Piece
	// spanned holds the values of a range that covers several pieces. See readScattered.
	spanned []float64
	// dates is the buffer of Values.
	dates []int64
	// first is true for the first block of the steps, which prefetches for the later blocks too.
	first bool
	// gaps is true if some rows have no report, and are therefore in no piece.
	gaps bool
	// The next block begins in steps.runs[nextRun], after the first nextOffset rows of that run.
	nextRun    int
	nextOffset int32

	// list reads the attributes of the rows' subjects, whose numbers are in numbers.
	list    Block
	numbers [expr.BlockSize]uint32
	// spare is the memory for the result of tableOf.
	spare Table
}

// Piece is the part of a run of steps that lies in one block. All its rows have reports.
type Piece struct {
	stepRun
	// row is the row of the block at which the piece begins.
	row int32
}

// Subject returns the number of the subject whose reports the piece has.
func (p *Piece) Subject() uint32 { return p.subject }

// Row returns the row of the block at which the piece begins.
func (p *Piece) Row() int { return int(p.row) }

// readPieces calls fill for each piece, with the piece's series and the piece's part of dst. It
// makes all other rows of dst missing, and returns dst.
func (s *stepBlock) readPieces(dst []float64, fill func(p *Piece, cursor series.Cursor, dst []float64)) []float64 {
	if s.gaps {
		AllMissing(dst)
	}
	var cursor series.Cursor
	for i := range s.pieces {
		p := &s.pieces[i]
		if i == 0 || p.subject != s.pieces[i-1].subject {
			cursor.Release()
			cursor = s.table.open(p.subject)
		}
		if part := dst[p.row : p.row+p.length]; cursor.Exists() {
			fill(p, cursor, part)
		} else {
			AllMissing(part)
		}
	}
	cursor.Release()
	return dst
}

// locate returns the position of the report that a row reads, given the position of the row's own
// report. The two differ only if at.Earlier asks for an earlier period. It returns noReport if that
// period has no report.
func (s *stepBlock) locate(at *expr.Place, p *Piece, cursor series.Cursor, position int) int {
	if at.Earlier == 0 {
		return position
	}
	return s.reader.calendars.findEarlier(s.tableOf(p), cursor, p.subject, cursor.Report(position), at.Earlier)
}

// tooOld reports whether a piece's step 0 is older than maxAge allows, as seen from the outer row.
// See stepView.enteredDay.
func (s *stepBlock) tooOld(p *Piece, maxAge expr.Span) bool {
	v := &s.views[p.view]
	return maxAge.N > 0 && v.enteredDay < maxAge.Start(v.askedDay)
}

// tableOf returns the table as the rows of a piece see it.
func (s *stepBlock) tableOf(p *Piece) *Table {
	v := &s.views[p.view]
	return s.table.withLimits(v.to, v.known, &s.spare)
}

// Numbers implements expr.Source.
func (s *stepBlock) Numbers(at expr.Place, column int, dst []float64) []float64 {
	r := s.reader
	// The reading YearEnd differs from AsFiled only for half-year reports. See yearEndReading.
	if at.Flow == expr.YearEnd && !s.table.Rules().Halves {
		at.Flow = expr.AsFiled
	}
	if at.Flow == expr.Disjoint && kindOf(r.Root, s.table.Slot, column) == expr.Flow && !s.table.Rules().overlaps {
		at.Flow = expr.AsFiled
	}
	// readRanges is true if the values can be read as ranges of a stored column, and then adjusted.
	// Otherwise each value is computed separately.
	readRanges := at.Flow == expr.AsFiled && at.Earlier == 0
	adjusted := false
	if readRanges {
		_, adjusted = r.SplitsOf(s.table.Slot, column)
		// A value from the future may refer to the shares after a later split. Only valueAt
		// converts such a value back, and adjustRange does not.
		readRanges = !s.hindsight || !adjusted
	}
	usedAsStored := readRanges && !adjusted && !at.SameSpan && at.Within.N == 0
	done := usedAsStored && s.readScattered(column, dst)
	if done {
		return dst
	}
	// A single run is read at once, so it gains nothing from prefetching.
	if readRanges && s.first && len(s.runs) > 1 {
		s.prefetchColumn(column)
	}
	return s.readPieces(dst, func(p *Piece, cursor series.Cursor, dst []float64) {
		if s.tooOld(p, at.Within) {
			AllMissing(dst)
			return
		}
		if readRanges {
			s.readColumn(p, cursor, column, dst)
			if adjusted {
				r.splits.adjustRange(s.table.Slot, column, cursor, p.subject, int(p.position), dst)
			}
		} else {
			for i := range dst {
				dst[i] = protocol.Missing
				if position := s.locate(&at, p, cursor, int(p.position)+i); position != noReport {
					dst[i] = r.valueAt(s.tableOf(p), cursor, p.subject, position, column, at.Flow)
				}
			}
		}
		// A flow is comparable with that of step 0 only if both span the same number of months.
		if at.SameSpan {
			for i := range dst {
				months, _ := s.table.Rules().Months(cursor.Report(int(p.position) + i).Type())
				if months != p.months {
					dst[i] = protocol.Missing
				}
			}
		}
	})
}

// Positions implements expr.Source.
func (s *stepBlock) Positions(at expr.Place, dst []float64) []float64 {
	return s.readPieces(dst, func(p *Piece, cursor series.Cursor, dst []float64) {
		if s.tooOld(p, at.Within) {
			AllMissing(dst)
			return
		}
		for i := range dst {
			dst[i] = positionValue(s.locate(&at, p, cursor, int(p.position)+i))
		}
	})
}

// positionValue converts a position to a value of expr.Source.Positions, in which noReport is
// missing.
func positionValue(position int) float64 {
	if position == noReport {
		return protocol.Missing
	}
	return float64(position)
}

// Values implements expr.Source.
func (s *stepBlock) Values(a expr.Attribute, dst []float64) []float64 {
	if !a.OfReport() {
		return s.subjects().Values(a, dst)
	}
	return s.readPieces(dst, func(p *Piece, cursor series.Cursor, dst []float64) {
		if a == expr.ReportDate {
			s.dates = buffers.Sized(s.dates, len(dst))
			cursor.Dates(s.dates, int(p.position))
			for i, date := range s.dates {
				dst[i] = float64(DayOf(date))
			}
			return
		}
		for i := range dst {
			dst[i] = attributeOf(cursor.Report(int(p.position)+i), a)
		}
	})
}

// Texts implements expr.Source.
func (s *stepBlock) Texts(a expr.Attribute, dst []string) []string {
	if !a.OfReport() {
		return s.subjects().Texts(a, dst)
	}
	var numbers [expr.BlockSize]float64
	return Labels(s.reader.Root, a, s.Values(a, numbers[:len(dst)]), dst)
}

// Sets implements expr.Source.
func (s *stepBlock) Sets(kind string, dst *expr.Sets) *expr.Sets {
	return s.subjects().Sets(kind, dst)
}

var errGroupsOfSteps = protocol.Errorf(protocol.CodeInternal,
	"a function of the universe over steps was not compiled as a cross-section")

// Groups implements expr.Source, and always fails. Only functions of the universe use groups, and
// steps read these functions through Section.
func (s *stepBlock) Groups(_ expr.GroupKey, dst []int32) []int32 {
	s.reader.Fail(errGroupsOfSteps)
	clear(dst)
	return dst
}

// Section implements expr.SectionSource.
func (s *stepBlock) Section(run *expr.SectionRun, dst []float64) []float64 {
	return s.reader.Sections.Section(s.reader, run, s.table, s.pieces, dst)
}

// subjects returns a Block that has the subject of each step in the same row, for reading
// attributes.
func (s *stepBlock) subjects() *Block {
	for _, p := range s.pieces {
		for i := range p.length {
			s.numbers[p.row+i] = p.subject
		}
	}
	s.list.Begin(s.reader, noChunk, s.numbers[:s.len])
	s.list.Members = s.members
	return &s.list
}
