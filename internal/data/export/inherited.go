package export

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// An import takes each value as filed on the declare date of its row, and adjusts it for the splits
// after that day. So an inherited per-share value or share count must appear only in the row that
// filed it. Other readers of an export expect whole rows, so the export omits such values only
// with Options.OmitInherited, and otherwise warns.

// NoticeInherited is the code of Export.Notice. Its count is that of the subjects.
const NoticeInherited = "inherited_values"

// planInherited decides whether the export omits inherited values or warns of them. o has the whole
// table.
func (e *Export) planInherited(ctx context.Context, o Options) error {
	if !o.ForImport && !o.OmitInherited || o.Table.Amendments != protocol.AmendmentsMerge {
		return nil
	}
	o.IDs = nil
	for _, in := range o.Table.Indicators {
		if (in.PerShare || in.Shares) && !in.Retired && slices.Contains(e.view.IDs, in.ID) {
			o.IDs = append(o.IDs, in.ID)
		}
	}
	if len(o.IDs) == 0 {
		return nil
	}
	if o.OmitInherited {
		e.omits = true
		return nil
	}
	n, err := countHeirs(ctx, e.reader, o)
	if err != nil {
		return err
	}
	if n > 0 {
		e.Notice = &protocol.Notice{Code: NoticeInherited, Count: n, Message: fmt.Sprintf(
			"rows of %d subjects have inherited per-share values or share counts; an import takes them as filed on the "+
				"declare date of their row, and does not adjust them for earlier splits; for an exact copy, "+
				"export all declarations with -omit-inherited", n)}
	}
	return nil
}

// countHeirs returns how many subjects of an export have an inherited value that follows splits.
// It reads ahead of the export, since HTTP must warn before the first row.
func countHeirs(ctx context.Context, r Reader, o Options) (int, error) {
	finder := &heirFinder{Reader: r}
	o.ForImport, o.Ahead, o.Described = false, false, false
	x, err := Open(ctx, finder, o)
	for err == nil {
		_, err = x.Next(ctx)
	}
	if err != io.EOF {
		return 0, err
	}
	return finder.count, nil
}

// heirFinder is a Reader that compares each page with the same page without inherited values.
type heirFinder struct {
	Reader
	own   protocol.Result
	count int
	last  string // the last subject that was counted
}

func (h *heirFinder) Query(ctx context.Context, q protocol.Query, all *protocol.Result) error {
	omitting := *q.(*protocol.Period)
	omitting.OmitInherited = true
	if err := h.Reader.Query(ctx, &omitting, &h.own); err != nil {
		return err
	}
	if err := h.Reader.Query(ctx, q, all); err != nil {
		return err
	}
	type identity struct {
		subject string
		head    protocol.Head
	}
	rows := map[identity]int{} // a write between the two queries may have moved them
	for i, head := range h.own.Heads {
		if head.DeclareDate.Given { // no other report inherits
			rows[identity{h.own.Subjects[i].Key, head}] = i
		}
	}
	for i, head := range all.Heads {
		key := all.Subjects[i].Key
		row, found := rows[identity{key, head}]
		for c := 0; found && key != h.last && c < len(omitting.IDs); c++ {
			if protocol.IsMissing(h.own.Value(row, c)) && !protocol.IsMissing(all.Value(i, c)) {
				h.count, h.last = h.count+1, strings.Clone(key)
			}
		}
	}
	return nil
}
