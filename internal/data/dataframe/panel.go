package dataframe

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// PanelDate is the name of the column with the time of a panel's row.
const PanelDate = "date"

// OfPanel returns what converts each batch of a panel to a frame, which shares its values. The
// column date has days, unless the request lists a time that is not the end of a day. joinsDays
// says that all its rows were written as days, which may end before their UTC days do.
func OfPanel(q *protocol.Panel, joinsDays bool) func(*protocol.PanelBatch) (*Frame, error) {
	withinDay := func(at int64) bool { return protocol.DayStart(at+1) != at+1 }
	exact := slices.ContainsFunc(q.Dates, withinDay) || !joinsDays && slices.ContainsFunc(q.RowTimes, withinDay)
	return func(b *protocol.PanelBatch) (*Frame, error) {
		f := &Frame{Rows: len(b.Subjects)}
		f.texts(protocol.SubjectKeyField, func(i int) string { return b.Keys[b.Subjects[i]] })
		f.integers(PanelDate, Time, func(i int) int64 {
			if exact {
				return b.Times[i]
			}
			return protocol.DayStart(b.Times[i])
		})
		for _, c := range b.Columns {
			if c.Name == protocol.SubjectKeyField || c.Name == PanelDate {
				return nil, protocol.Errorf(protocol.CodeBadRequest, "every panel has a column %q: omit yours, or give it another name", c.Name)
			}
			f.Computed([]protocol.ScreenValues{protocol.ScreenValues(c)})
		}
		return f, nil
	}
}
