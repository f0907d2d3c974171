package render

import (
	"bytes"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// AppendWatchEvent appends the fields of an event of a watch that follow its index, each after a
// comma. Rows have the form of those of a screen.
func AppendWatchEvent(e *protocol.WatchEvent, dst []byte) []byte {
	if e.Kind == protocol.WatchHeartbeat {
		return dst
	}
	r := &e.Data
	dst = appendCounts(dst, r)
	row := 0
	appendRow := func(dst []byte, s *protocol.ScreenRow) []byte {
		row++
		return appendScreenRow(dst, r, row-1, s.Group != "")
	}
	if e.Kind == protocol.WatchPage {
		dst = appendArray(append(dst, `,"columns":`...), r.Columns, func(dst []byte, c *protocol.ScreenValues) []byte {
			return AppendText(dst, c.Name)
		})
		return appendArray(append(dst, `,"data":`...), r.Rows, appendRow)
	}
	return appendArray(append(dst, `,"changes":`...), e.Changes, func(dst []byte, c *protocol.RowChange) []byte {
		dst = appendRowChange(dst, c)
		if c.Entered || c.Changed {
			dst = appendRow(append(dst, `,"row":`...), &r.Rows[row])
		}
		return append(dst, '}')
	})
}

// appendRowChange appends a change without its row and its closing brace.
func appendRowChange(dst []byte, c *protocol.RowChange) []byte {
	dst = AppendField(dst, `{"subject":`, c.Subject)
	for _, flag := range [...]struct {
		set  bool
		text string
	}{{c.Entered, `,"entered":true`}, {c.Left, `,"left":true`}, {c.Moved, `,"moved":true`}, {c.Changed, `,"changed":true`}} {
		if flag.set {
			dst = append(dst, flag.text...)
		}
	}
	return appendPositions(dst, c)
}

func appendPositions(dst []byte, c *protocol.RowChange) []byte {
	if !c.Entered {
		dst = AppendInteger(dst, `,"from":`, int64(c.From))
	}
	if !c.Left {
		dst = AppendInteger(dst, `,"to":`, int64(c.To))
	}
	return dst
}

func appendCounts(dst []byte, r *protocol.ScreenResult) []byte {
	dst = AppendInteger(dst, `,"total":`, int64(r.Total))
	dst = AppendInteger(dst, `,"kept":`, int64(r.Kept))
	return AppendInteger(dst, `,"universe":`, int64(r.Universe))
}

// AppendWatchDelta is AppendWatchEvent for a change, with only the values that differ from the old
// page. A row is whole if it has entered, or its attributes have changed.
func AppendWatchDelta(e *protocol.WatchEvent, old *protocol.ScreenResult, dst []byte) []byte {
	r, row := &e.Data, -1
	return appendArray(append(appendCounts(dst, r), `,"changes":`...), e.Changes, func(dst []byte, c *protocol.RowChange) []byte {
		if dst = appendPositions(AppendField(dst, `{"subject":`, c.Subject), c); !c.Entered && !c.Changed {
			return append(dst, '}')
		}
		if row++; c.Entered || r.Rows[row] != old.Rows[c.From] {
			return append(appendScreenRow(append(dst, `,"row":`...), r, row, r.Rows[row].Group != ""), '}')
		}
		dst = append(dst, `,"data":{`...)
		for i := range r.Columns {
			if column := &r.Columns[i]; !column.Same(row, &old.Columns[i], c.From) {
				dst = append(appendScreenValue(append(AppendText(dst, column.Name), ':'), column, row), ',')
			}
		}
		return append(bytes.TrimSuffix(dst, []byte(",")), "}}"...)
	})
}
