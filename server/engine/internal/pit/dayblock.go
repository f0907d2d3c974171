package pit

import (
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// dayBlock presents the reports of one subject in a daily table to a program that was compiled for
// subjects. Each row stands for the subject at the end of its report's day. It implements
// expr.Source, for the formulas that expr.History allows.
//
// A step already reads other tables as of its day, through a walk. Only the reads that a subject
// makes without a walk are added here.
type dayBlock struct {
	*stepBlock
	// values is a buffer for the values of the steps of such a walk.
	values [expr.BlockSize]float64
}

// Days is Segment for the history of a formula. Each of the dates must be the end of the day of its
// current report, and the subject must have the same attributes at all of them.
func (s *Slider) Days(tile *Tile, track *Track, first, end int) *expr.Block {
	block := s.Segment(tile, track, first, end)
	if block != nil {
		r := &s.reader
		r.Moment = r.AsRow()
		r.pastAttributes, r.attributesAt = true, r.Day()*protocol.SecondsPerDay
		s.days.stepBlock = &s.segment.block
		block.Source = &s.days
	}
	return block
}

// Numbers implements expr.Source.
func (d *dayBlock) Numbers(at expr.Place, column int, dst []float64) []float64 {
	return d.readCurrent(at, dst, func(from expr.Source, at expr.Place, dst []float64) []float64 {
		return from.Numbers(at, column, dst)
	})
}

// Positions implements expr.Source.
func (d *dayBlock) Positions(at expr.Place, dst []float64) []float64 {
	return d.readCurrent(at, dst, expr.Source.Positions)
}

// Values implements expr.Source.
func (d *dayBlock) Values(a expr.Attribute, dst []float64) []float64 {
	if a == expr.At {
		a = expr.ReportDate
	}
	return d.stepBlock.Values(a, dst)
}

// readCurrent reads each row's current report at a place.
func (d *dayBlock) readCurrent(at expr.Place, dst []float64, read func(expr.Source, expr.Place, []float64) []float64) []float64 {
	walk := expr.Walk{Kind: expr.Current, Table: at.Table, Count: 1, Aged: at.Within.N > 0, Age: at.Age, Vectors: 1}
	at.Other, at.Exists, at.Age = false, false, expr.Age{}
	if at.Table == d.table.Slot {
		// The report is of the row's own day, and so never too old.
		at.Within = expr.Span{}
		return read(d.stepBlock, at, dst)
	}
	AllMissing(dst)
	// The rows are one group, so they are one batch, with at most one step for each row.
	found, _ := d.Walk(&walk, 0, nil)
	if found.Len() == 0 {
		return dst
	}
	values := read(found.Block(0).Source, at, d.values[:found.Len()])
	for _, w := range found.Windows() {
		copy(dst[w.Row:][:1+w.More], values[w.From:])
	}
	return dst
}
