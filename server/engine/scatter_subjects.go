package engine

import (
	"cmp"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// borrowed is some columns of a series that the function of reads.
type borrowed struct {
	slot    int
	number  uint32
	columns []int  // ascending
	encoded string // "" = there is no series
}

// borrow is the stage at which the owners of some subjects give all shards what a request reads of
// them.
func (j *job) borrow(reads *model.Reads, subjects []uint32) error {
	var all []borrowed
	c := j.root.Catalog()
	for _, slot := range slices.SortedFunc(slices.Values(reads.Tables), c.CompareSlots) {
		if !j.root.Partial(slot) {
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
			w, err := b.encodeSeries(j)
			if err = cmp.Or(j.sc.Reader.Err(), err); err != nil {
				return err
			}
			b.encoded = string(w)
			all = append(all, b)
		}
	}
	err := j.x.Share("series", func(f *partial.Fold) {
		for i := range all {
			f.Least(&all[i].encoded)
		}
	})
	for i := 0; err == nil && i < len(all); i++ {
		if b := &all[i]; b.encoded != "" && !j.root.Owns(b.number) {
			err = b.addTo(j)
		}
	}
	return err
}

// addTo replaces the root of a job by one that has the series.
func (b *borrowed) addTo(j *job) error {
	rows, err := b.decodeRows(partial.NewReader([]byte(b.encoded)))
	if err != nil {
		return err
	}
	data, err := j.root.WithBorrowed(&j.sc.Reader, model.Borrowed{Slot: b.slot, Subject: b.number, Sum: xxhash.Sum64String(b.encoded)}, rows)
	if err == nil {
		with := *j.root
		with.Root, j.root = *data, &with
	}
	return err
}

// encodeSeries returns the reports that this engine has of the subject, as filed and oldest first.
func (b *borrowed) encodeSeries(j *job) (w partial.Writer, err error) {
	s, err := j.root.OpenSeries(&j.sc.Reader, b.slot, b.number)
	if err != nil || !s.Exists() {
		return nil, err
	}
	origins := j.root.Table(b.slot).Origins(b.number)
	for i := s.Len() - 1; i >= 0; i-- {
		r := s.Report(i)
		w.Int64(r.Date)
		w.Instant(r.DeclareDate())
		w.String(j.root.Types()[r.Type()])
		w.String(j.root.Periods()[r.Period()])
		w.Int(int(r.Year()))
		from := origins.Of(r)
		for _, column := range b.columns {
			w.Float(from.Own(column, s.Value(i, column)))
		}
	}
	return w, nil
}

func (b *borrowed) decodeRows(in *partial.Reader) (rows []protocol.Report, err error) {
	var empty []float64
	if n := len(b.columns); n > 0 {
		empty = slices.Repeat([]float64{protocol.Missing}, b.columns[n-1]+1)
	}
	for in.More() {
		r := protocol.Report{ReportDate: in.Int64(), DeclareDate: in.Instant(), Type: in.String(), Period: in.String(), Year: int32(in.Int()),
			Values: slices.Clone(empty)}
		for _, column := range b.columns {
			r.Values[column] = in.Float()
		}
		rows = append(rows, r)
	}
	return rows, in.Close()
}

// listInScope is the plan of a list whose scope has a split table.
func (j *job) listInScope(scope listScope) error {
	all := j.root.AllSubjects()
	if err := j.begin(new(model.Reads), all, nil); err != nil {
		return err
	}
	scope.counted = map[string]int{}
	for _, n := range all {
		if scope.has(&j.root.Root, n) {
			scope.counted[j.root.Key(n)] = 1
		}
	}
	if err := j.x.Collect("subjects", func(f *partial.Fold) { f.Counts(&scope.counted) }); err != nil || !j.x.Leads() {
		return err
	}
	return j.list(j.sc.engine, j.root, &scope)
}
