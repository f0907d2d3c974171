package scatter

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// borrowed is some columns of a series that the function of() reads.
type borrowed struct {
	slot   int
	number uint32
	// columns is in ascending order.
	columns []int
	// encoded is empty if there is no series.
	encoded string
}

// borrow is the stage at which the owners of some subjects give all shards what a request reads of
// them. It replaces j.Root by a root that has those series.
func (j *Job) borrow(history *series.Reader, reads *model.Reads, subjects []uint32) error {
	var all []borrowed
	c := j.Root.Catalog()
	for _, slot := range slices.SortedFunc(slices.Values(reads.Tables), c.CompareSlots) {
		if !j.Root.Partial(slot) {
			continue
		}
		b := borrowed{slot: slot}
		for _, read := range reads.Columns {
			if read.Table == slot {
				b.columns = append(b.columns, read.Column)
			}
		}
		slices.Sort(b.columns)
		for _, b.number = range subjects {
			w, err := b.encodeSeries(&j.Root.Root, history)
			if err = cmp.Or(history.Err(), err); err != nil {
				return err
			}
			b.encoded = string(w)
			all = append(all, b)
		}
	}
	// Only the owner has a series, and Fold.Least ignores the empty texts of the other shards.
	err := j.Shards.Share("series", func(f *partial.Fold) {
		for i := range all {
			f.Least(&all[i].encoded)
		}
	})
	if err != nil {
		return err
	}
	for i := range all {
		b := &all[i]
		if b.encoded == "" || j.Root.Owns(b.number) {
			continue
		}
		with, err := b.addTo(&j.Root.Root, history)
		if err != nil {
			return err
		}
		j.replaceData(with)
	}
	return nil
}

// addTo returns a copy of a root that has the series.
func (b *borrowed) addTo(rt *model.Root, history *series.Reader) (*model.Root, error) {
	rows, err := b.decodeRows(partial.NewReader([]byte(b.encoded)))
	if err != nil {
		return nil, err
	}
	return rt.WithBorrowed(history, model.Borrowed{Slot: b.slot, Subject: b.number, Sum: xxhash.Sum64String(b.encoded)}, rows)
}

// encodeSeries returns the reports that this node has of the subject, as filed and oldest first.
func (b *borrowed) encodeSeries(rt *model.Root, history *series.Reader) (w partial.Writer, err error) {
	s, err := rt.OpenSeries(history, b.slot, b.number)
	if err != nil || !s.Exists() {
		return nil, err
	}
	origins := rt.Table(b.slot).Origins(b.number)
	for i := s.Len() - 1; i >= 0; i-- {
		r := s.Report(i)
		w.Int64(r.Date)
		w.Instant(r.DeclareDate())
		w.String(rt.Types()[r.Type()])
		w.String(rt.Periods()[r.Period()])
		w.Int(int(r.Year()))
		from := origins.Of(r)
		for _, column := range b.columns {
			w.Float(from.Own(column, s.Value(i, column)))
		}
	}
	return w, nil
}

// decodeRows reads what encodeSeries has written. The columns that were not sent are missing.
func (b *borrowed) decodeRows(in *partial.Reader) (rows []protocol.Report, err error) {
	var empty []float64
	if n := len(b.columns); n > 0 {
		empty = slices.Repeat([]float64{protocol.Missing}, b.columns[n-1]+1)
	}
	for in.More() {
		r := protocol.Report{
			ReportDate:  in.Int64(),
			DeclareDate: in.Instant(),
			Type:        in.String(),
			Period:      in.String(),
			Year:        int32(in.Int()),
			Values:      slices.Clone(empty),
		}
		for _, column := range b.columns {
			r.Values[column] = in.Float()
		}
		rows = append(rows, r)
	}
	return rows, in.Close()
}
