package dataset

import (
	"github.com/kamaitachi/kamaitachi/ingest/dataset/cells"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// nextCell returns the report of the next value, where columns are named by dates or subjects. An
// empty cell is no report.
func (t *tableSource) nextCell(rec *Record) error {
	for {
		if t.cell == len(t.spread) && t.bare {
			t.bare = false
			return t.assembleCell(&t.spread[0], protocol.Missing, rec)
		}
		if t.cell == len(t.spread) {
			if err := t.nextRow(); err != nil {
				return t.examine(err)
			}
			var err error
			if len(t.row.Fields) != t.width {
				err = t.otherWidth(t.row.Line, t.row.Fields)
			}
			if err = t.examine(err); err != nil {
				return err
			}
			t.cell, t.cellTypes = 0, t.row.Types
			t.bare = t.skipEmpty && t.spread[0].subject == "" && !t.lacks(kindSubject, t.row.Fields)
		}
		s := &t.spread[t.cell]
		t.cell++
		text := trim(borrow(t.row.Fields[s.field]))
		if text == "" {
			continue
		}
		t.cellTypes, t.numbers.Currency = t.row.Types, ""
		v, err := t.numbers.Value(cells.TypeAt(t.cellTypes, s.field), text)
		cell := t.cell - 1
		switch {
		case err != nil:
			err = t.badField(t.row.Line, t.row.Fields, t.row.Fields[s.field], &action{column: s.name}, err)
			if t.assembleCell(s, protocol.Missing, rec) == nil {
				err = withIdentity(err, identityOf(rec))
			}
			t.cell = cell + 1
		case v != v:
			continue
		default:
			err = t.assembleCell(s, v, rec)
		}
		t.bare = false
		if err == nil || !t.late.teach(t, err) {
			return err
		}
		t.cell = cell
	}
}

// assembleCell fills rec with the report of one value.
func (t *tableSource) assembleCell(s *spread, v float64, rec *Record) error {
	currency := t.numbers.Currency
	t.begin()
	t.numbers.Currency = currency
	t.noteCurrency(t.slot, v)
	if s.subject != "" {
		t.report.Subject = s.subject
	} else {
		t.dated, t.dates.row.report, t.shift.ReportDate = true, s.date, s.shift
	}
	t.value, t.valued = v, !protocol.IsMissing(v)
	err := t.fill(t.row.Line, t.row.Fields)
	if err == nil {
		if !t.pivoted {
			t.report.Values[t.slot] = v
		}
		err = t.end(t.row.Line, rec)
	}
	if err != nil {
		// The other cells of the row have the same fault, so the error is about several reports.
		t.cell = len(t.spread)
		return withIdentity(err, nil)
	}
	return nil
}
