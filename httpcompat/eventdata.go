package httpcompat

import (
	"strconv"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/internal/base/reorder"
	"github.com/kamaitachi/kamaitachi/internal/query/watch"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// appendWatchPage appends the fields of a page that follow its index, each after a comma. Rows have
// the form of those of a screen.
func appendWatchPage(d *watch.Diff, dst []byte) []byte {
	dst = render.AppendRenamed(appendCounts(dst, d.Counts), d.Renamed)
	dst = render.AppendArray(append(dst, `,"columns":`...), d.Columns, func(dst []byte, c *protocol.ScreenValues) []byte {
		return render.AppendText(dst, c.Name)
	})
	return render.AppendArray(append(dst, `,"data":`...), d.Rows, func(dst []byte, r **watch.Row) []byte { return appendWatchRow(dst, d, *r) })
}

// appendWatchDelta is appendWatchPage for a change, with only the values that differ from the old
// page. A row is whole if it has entered, or its attributes have changed.
func appendWatchDelta(d *watch.Diff, dst []byte) []byte {
	changed := make([]int, 0, len(d.Columns))
	return render.AppendArray(append(appendCounts(dst, d.Counts), `,"changes":`...), d.Changes, func(dst []byte, c *reorder.Change) []byte {
		if dst = appendPositions(append(dst, '{'), c); !c.Sent() {
			return append(dst, '}')
		}
		row := d.Rows[c.To]
		if c.From < 0 || !row.SameSubject(d.Old[c.From]) {
			return append(appendWatchRow(append(dst, `,"row":`...), d, row), '}')
		}
		changed = changed[:0]
		for k := range d.Columns {
			if !row.SameValue(d.Old[c.From], k) {
				changed = append(changed, k)
			}
		}
		if len(changed) < len(d.Columns) {
			dst = render.AppendArray(append(dst, `,"columns":`...), changed, func(dst []byte, k *int) []byte { return strconv.AppendInt(dst, int64(*k), 10) })
		}
		values := row.JSON(render.AppendScreenValue)
		return append(render.AppendArray(append(dst, `,"values":`...), changed, func(dst []byte, k *int) []byte { return append(dst, values.At(*k)...) }), '}')
	})
}

func appendWatchRow(dst []byte, d *watch.Diff, row *watch.Row) []byte {
	dst = append(render.BeginScreenRow(dst, row.Subject(), row.Subject().Group != ""), '{')
	values := row.JSON(render.AppendScreenValue)
	for k := range d.Columns {
		if k > 0 {
			dst = append(dst, ',')
		}
		dst = append(append(render.AppendText(dst, d.Columns[k].Name), ':'), values.At(k)...)
	}
	return append(dst, "}}"...)
}

func appendPositions(dst []byte, c *reorder.Change) []byte {
	if c.From < 0 {
		return render.AppendInteger(dst, `"to":`, int64(c.To))
	}
	if dst = render.AppendInteger(dst, `"from":`, int64(c.From)); c.To >= 0 {
		dst = render.AppendInteger(dst, `,"to":`, int64(c.To))
	}
	return dst
}

func appendCounts(dst []byte, c watch.Counts) []byte {
	dst = render.AppendInteger(dst, `,"total":`, int64(c.Total))
	dst = render.AppendInteger(dst, `,"kept":`, int64(c.Kept))
	dst = render.AppendInteger(dst, `,"universe":`, int64(c.Universe))
	return render.AppendLeftOut(dst, c.LeftOut)
}
