package screen

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// stepBlock is a block of steps. It implements expr.Source. The compiler sees to it that reports
// are read only from the table of the steps.
type stepBlock struct {
	*steps
	len     int
	members expr.Bits
	pieces  []stepPiece
	spanned []float64 // of readScattered
	dates   []int64   // of Values
	first   bool      // it is the first block of the steps
	gaps    bool      // some rows are in no piece
	// Where the next block begins.
	run    int
	offset int32

	list    subjectBlock // the subjects of the rows, for their attributes
	numbers [expr.BlockSize]uint32
	seen    datedTable
}

// stepPiece is the part of a run with reports that lies in a block.
type stepPiece struct {
	stepRun
	row int32
}

// read calls fill for each piece with its series and its part of dst. Other rows are missing.
func (s *stepBlock) read(dst []float64, fill func(p *stepPiece, of series.Cursor, dst []float64)) []float64 {
	if s.gaps {
		allMissing(dst)
	}
	var of series.Cursor
	for i := range s.pieces {
		p := &s.pieces[i]
		if i == 0 || p.subject != s.pieces[i-1].subject {
			of.Release()
			of = s.universe.openSeries(s.table, p.subject)
		}
		if part := dst[p.row : p.row+p.length]; of.Exists() {
			fill(p, of, part)
		} else {
			allMissing(part)
		}
	}
	of.Release()
	return dst
}

// locate returns the position of the report at a place, given that of the row, or noReport.
func (s *stepBlock) locate(at *expr.Place, p *stepPiece, of series.Cursor, position int) int {
	if at.Earlier == 0 {
		return position
	}
	return s.universe.earlier(s.tableOf(p), of, p.subject, of.Report(position), at.Earlier)
}

// tooOld reports whether the rows of a piece entered their table at a report older than within.
func (s *stepBlock) tooOld(p *stepPiece, within expr.Span) bool {
	v := &s.views[p.view]
	return within.N > 0 && v.entered < within.Start(v.asked)
}

// tableOf returns the table as the rows of a piece see it.
func (s *stepBlock) tableOf(p *stepPiece) *datedTable {
	v := &s.views[p.view]
	return s.universe.limited(s.table, v.to, v.known, &s.seen)
}

// Numbers implements expr.Source, as what follows does.
func (s *stepBlock) Numbers(at expr.Place, column int, dst []float64) []float64 {
	u := s.universe
	stored, adjusted := at.Flow == expr.AsFiled && at.Earlier == 0, false
	if stored {
		_, adjusted = u.splitsOf(s.table.slot, column)
		stored = !s.hindsight || !adjusted
	}
	if stored && !adjusted && !at.SameSpan && at.Within.N == 0 && s.readScattered(column, dst) {
		return dst
	}
	if stored && s.first {
		s.prefetchColumn(column)
	}
	return s.read(dst, func(p *stepPiece, of series.Cursor, dst []float64) {
		if s.tooOld(p, at.Within) {
			allMissing(dst)
			return
		}
		if stored {
			s.readColumn(p, of, column, dst)
		}
		if stored && adjusted {
			u.adjustRange(s.table.slot, column, of, p.subject, int(p.position), dst)
		}
		for i := 0; !stored && i < len(dst); i++ {
			dst[i] = protocol.Missing
			if position := s.locate(&at, p, of, int(p.position)+i); position != noReport {
				dst[i] = u.valueAt(s.tableOf(p), of, p.subject, position, column, at.Flow)
			}
		}
		for i := 0; at.SameSpan && i < len(dst); i++ {
			if months, _ := u.rules(s.table).months(of.Report(int(p.position) + i).Type()); months != p.months {
				dst[i] = protocol.Missing
			}
		}
	})
}

func (s *stepBlock) Positions(at expr.Place, dst []float64) []float64 {
	return s.read(dst, func(p *stepPiece, of series.Cursor, dst []float64) {
		if s.tooOld(p, at.Within) {
			allMissing(dst)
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
	return s.read(dst, func(p *stepPiece, of series.Cursor, dst []float64) {
		if a == expr.ReportDate {
			s.dates = sized(s.dates, len(dst))
			of.Dates(s.dates, int(p.position))
			for i, date := range s.dates {
				dst[i] = float64(dayOf(date))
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
	return s.universe.labels(a, s.Values(a, numbers[:len(dst)]), dst)
}

func (s *stepBlock) Sets(kind string, dst *expr.Sets) *expr.Sets { return s.subjects().Sets(kind, dst) }

func (s *stepBlock) Groups(key expr.GroupKey, dst []int32) []int32 {
	return s.subjects().Groups(key, dst)
}

// subjects returns the subjects of the rows as a list.
func (s *stepBlock) subjects() *subjectBlock {
	for _, p := range s.pieces {
		for i := range p.length {
			s.numbers[p.row+i] = p.subject
		}
	}
	s.list.universe, s.list.members = s.universe, s.members
	s.list.begin(-1, s.numbers[:s.len])
	return &s.list
}
