package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// stepBlock is a block of steps. It implements expr.Source. The compiler sees to it that reports
// are read only from the table of the steps.
type stepBlock struct {
	*steps
	len     int
	members expr.Bits
	pieces  []Piece
	spanned []float64 // of readScattered
	dates   []int64   // of Values
	first   bool      // it is the first block of the steps
	gaps    bool      // some rows are in no piece
	// Where the next block begins.
	run    int
	offset int32

	list    Block // the subjects of the rows, for their attributes
	numbers [expr.BlockSize]uint32
	seen    Table
}

// Piece is the part of a run with reports that lies in a block.
type Piece struct {
	stepRun
	row int32
}

// Subject returns the number of the subject whose reports the piece has.
func (p *Piece) Subject() uint32 { return p.subject }

// Row returns the row of the block at which the piece begins.
func (p *Piece) Row() int { return int(p.row) }

// read calls fill for each piece with its series and its part of dst. Other rows are missing.
func (s *stepBlock) read(dst []float64, fill func(p *Piece, of series.Cursor, dst []float64)) []float64 {
	if s.gaps {
		AllMissing(dst)
	}
	var of series.Cursor
	for i := range s.pieces {
		p := &s.pieces[i]
		if i == 0 || p.subject != s.pieces[i-1].subject {
			of.Release()
			of = s.table.open(p.subject)
		}
		if part := dst[p.row : p.row+p.length]; of.Exists() {
			fill(p, of, part)
		} else {
			AllMissing(part)
		}
	}
	of.Release()
	return dst
}

// locate returns the position of the report at a place, given that of the row, or noReport.
func (s *stepBlock) locate(at *expr.Place, p *Piece, of series.Cursor, position int) int {
	if at.Earlier == 0 {
		return position
	}
	return s.reader.calendars.earlier(s.tableOf(p), of, p.subject, of.Report(position), at.Earlier)
}

// tooOld reports whether the rows of a piece entered their table at a report older than within.
func (s *stepBlock) tooOld(p *Piece, within expr.Span) bool {
	v := &s.views[p.view]
	return within.N > 0 && v.entered < within.Start(v.asked)
}

// tableOf returns the table as the rows of a piece see it.
func (s *stepBlock) tableOf(p *Piece) *Table {
	v := &s.views[p.view]
	return s.table.limited(v.to, v.known, &s.seen)
}

// Numbers implements expr.Source, as what follows does.
func (s *stepBlock) Numbers(at expr.Place, column int, dst []float64) []float64 {
	r := s.reader
	if at.Flow == expr.YearEnd && !s.table.Rules().Halves {
		at.Flow = expr.AsFiled
	}
	stored, adjusted := at.Flow == expr.AsFiled && at.Earlier == 0, false
	if stored {
		_, adjusted = r.SplitsOf(s.table.Slot, column)
		stored = !s.hindsight || !adjusted
	}
	if stored && !adjusted && !at.SameSpan && at.Within.N == 0 && s.readScattered(column, dst) {
		return dst
	}
	if stored && s.first && len(s.runs) > 1 { // a single run is read at once
		s.prefetchColumn(column)
	}
	return s.read(dst, func(p *Piece, of series.Cursor, dst []float64) {
		if s.tooOld(p, at.Within) {
			AllMissing(dst)
			return
		}
		if stored {
			s.readColumn(p, of, column, dst)
		}
		if stored && adjusted {
			r.splits.adjustRange(s.table.Slot, column, of, p.subject, int(p.position), dst)
		}
		for i := 0; !stored && i < len(dst); i++ {
			dst[i] = protocol.Missing
			if position := s.locate(&at, p, of, int(p.position)+i); position != noReport {
				dst[i] = r.valueAt(s.tableOf(p), of, p.subject, position, column, at.Flow)
			}
		}
		for i := 0; at.SameSpan && i < len(dst); i++ {
			if months, _ := s.table.Rules().Months(of.Report(int(p.position) + i).Type()); months != p.months {
				dst[i] = protocol.Missing
			}
		}
	})
}

func (s *stepBlock) Positions(at expr.Place, dst []float64) []float64 {
	return s.read(dst, func(p *Piece, of series.Cursor, dst []float64) {
		if s.tooOld(p, at.Within) {
			AllMissing(dst)
			return
		}
		for i := range dst {
			dst[i] = positionValue(s.locate(&at, p, of, int(p.position)+i))
		}
	})
}

// positionValue returns a position as expr.Source.Positions does.
func positionValue(position int) float64 {
	if position == noReport {
		return protocol.Missing
	}
	return float64(position)
}

func (s *stepBlock) Values(a expr.Attribute, dst []float64) []float64 {
	if !a.OfReport() {
		return s.subjects().Values(a, dst)
	}
	return s.read(dst, func(p *Piece, of series.Cursor, dst []float64) {
		if a == expr.ReportDate {
			s.dates = buffers.Sized(s.dates, len(dst))
			of.Dates(s.dates, int(p.position))
			for i, date := range s.dates {
				dst[i] = float64(DayOf(date))
			}
			return
		}
		for i := range dst {
			dst[i] = attributeOf(of.Report(int(p.position)+i), a)
		}
	})
}

func (s *stepBlock) Texts(a expr.Attribute, dst []string) []string {
	if !a.OfReport() {
		return s.subjects().Texts(a, dst)
	}
	var numbers [expr.BlockSize]float64
	return Labels(s.reader.Root, a, s.Values(a, numbers[:len(dst)]), dst)
}

func (s *stepBlock) Sets(kind string, dst *expr.Sets) *expr.Sets { return s.subjects().Sets(kind, dst) }

var errGroupsOfSteps = protocol.Errorf(protocol.CodeInternal, "a function of the universe over steps was not compiled as a cross-section")

// Groups fails. Only functions of the universe have groups, and steps read those through Section.
func (s *stepBlock) Groups(_ expr.GroupKey, dst []int32) []int32 {
	s.reader.Fail(errGroupsOfSteps)
	clear(dst)
	return dst
}

// Section implements expr.SectionSource.
func (s *stepBlock) Section(run *expr.SectionRun, dst []float64) []float64 {
	return s.reader.Sections.Section(s.reader, run, s.table, s.pieces, dst)
}

// subjects returns the subjects of the rows as a list.
func (s *stepBlock) subjects() *Block {
	for _, p := range s.pieces {
		for i := range p.length {
			s.numbers[p.row+i] = p.subject
		}
	}
	s.list.Begin(s.reader, -1, s.numbers[:s.len])
	s.list.Members = s.members
	return &s.list
}
