package scatter

import (
	"bytes"
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
)

// Rows merges the results that the shards have computed for a query. The coordinator gets it from
// GatherRows, chooses an order with ArrangeGroups or ArrangePage, and then calls Fill.
type Rows struct {
	root *model.Root
	// parts holds the result of each shard, that of the coordinator first.
	parts   []*protocol.Result
	columns int
	// order lists the rows of the merged result.
	order []partRow
}

// partRow is a row of a shard's result.
type partRow struct {
	part, row int
	subject   uint32
}

// GatherRows is the stage at which each shard sends its result to the coordinator. The results must
// have heads, and the given number of columns. Only the coordinator may use the returned Rows.
func (j *Job) GatherRows(own *protocol.Result, columns int) (Rows, error) {
	var encoded []byte
	if !j.Shards.Leads() {
		encoded = own.AppendTo(nil)
	}
	parts, err := j.Shards.Gather("rows", encoded)
	if parts == nil {
		return Rows{}, err
	}
	rows := Rows{root: &j.Root.Root, parts: []*protocol.Result{own}, columns: columns}
	for _, part := range parts[1:] {
		r := new(protocol.Result)
		if r.Decode(part) != nil || len(r.Values) != r.Rows()*columns || len(r.Heads) != r.Rows() {
			return Rows{}, errDiffers
		}
		rows.parts = append(rows.parts, r)
	}
	return rows, nil
}

// Len returns the number of rows that all shards have sent.
func (r *Rows) Len() (total int) {
	for _, part := range r.parts {
		total += part.Rows()
	}
	return total
}

// ArrangeGroups orders results that have a group for each subject, in the order of a list of
// subjects. It appends the groups to dst, and also their stamps if stamped is set.
func (r *Rows) ArrangeGroups(dst *protocol.Result, subjects []uint32, stamped bool) error {
	type place struct{ part, group int }
	places := map[string]place{}
	for i, part := range r.parts {
		for group, end := range part.Groups {
			if end < 1 || stamped && group >= len(part.Stamps) {
				return errDiffers
			}
			places[part.Subjects[end-1].Key] = place{i, group}
		}
	}
	r.order = make([]partRow, 0, r.Len())
	for _, n := range subjects {
		at, ok := places[r.root.Key(n)]
		if !ok {
			continue
		}
		part := r.parts[at.part]
		for row, end := part.Group(at.group); row < end; row++ {
			r.order = append(r.order, partRow{at.part, row, n})
		}
		dst.Groups = append(dst.Groups, int32(len(r.order)))
		if stamped {
			dst.Stamps = append(dst.Stamps, part.Stamps[at.group])
		}
	}
	return nil
}

// ArrangePage orders the results of a ranking as its merged page does. If grouped is set, it
// appends the page's groups to dst.
func (r *Rows) ArrangePage(dst *protocol.Result, page *partial.Page, grouped bool) error {
	subjects, err := SubjectsOf(r.root, page)
	if err != nil {
		return err
	}
	r.order = make([]partRow, len(subjects))
	for i, row := range page.Rows {
		if row.Index >= r.parts[row.Part].Rows() {
			return errDiffers
		}
		r.order[i] = partRow{row.Part, row.Index, subjects[i]}
		if grouped && (i+1 == len(page.Rows) || !bytes.Equal(page.Rows[i+1].Group, row.Group)) {
			dst.Groups = append(dst.Groups, int32(i+1))
		}
	}
	return nil
}

// Fill copies the arranged rows to dst, with their heads if dst.With asks for reports. describe
// returns a subject as the result is to show it.
func (r *Rows) Fill(dst *protocol.Result, describe func(number uint32) (*protocol.Subject, protocol.ShortKey)) {
	rows := len(r.order)
	dst.Values = slices.Grow(dst.Values[:0], rows*r.columns)[:rows*r.columns]
	for i, at := range r.order {
		part := r.parts[at.part]
		dst.AppendRow(describe(at.subject))
		if dst.With&protocol.WithReports != 0 {
			dst.Heads = append(dst.Heads, part.Heads[at.row])
		}
		for c := range r.columns {
			dst.Values[c*rows+i] = part.Value(at.row, c)
		}
	}
}

// SubjectsOf returns the subjects of the rows of a merged page.
func SubjectsOf(rt *model.Root, page *partial.Page) ([]uint32, error) {
	numbers := make([]uint32, len(page.Rows))
	for i, row := range page.Rows {
		number, ok := rt.Find(string(row.Subject))
		if !ok {
			return nil, errDiffers
		}
		numbers[i] = number
	}
	return numbers, nil
}
