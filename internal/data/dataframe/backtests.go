package dataframe

import "github.com/kamaitachi/kamaitachi/protocol"

// OfFigures returns a table of a back-test.
func OfFigures(figures protocol.Figures) *Frame {
	f := &Frame{Rows: figures.Rows()}
	f.Computed(figures.Values())
	return f
}

// OfGroupDates returns the groups of all dates as one table.
func OfGroupDates(l *protocol.GroupList) *Frame {
	columns := GroupDateColumns(l)
	f := &Frame{Rows: len(columns[0].Numbers)}
	f.Computed(columns)
	f.suffixRepeats()
	return f
}

// GroupDateColumns returns the groups of all dates as the columns at, group, and those of the
// request.
func GroupDateColumns(l *protocol.GroupList) []protocol.ScreenValues {
	const own = 2
	all := []protocol.ScreenValues{{Name: "at", Type: protocol.ValueDate}, {Name: "group", Type: protocol.ValueText}}
	for i, d := range l.Dates {
		for range d.Names {
			all[0].Numbers = append(all[0].Numbers, float64(protocol.DayStart(d.At)/protocol.SecondsPerDay))
		}
		all[1].Texts = append(all[1].Texts, d.Names...)
		for k, c := range l.Date(i).Columns {
			if i == 0 {
				all = append(all, protocol.ScreenValues{Name: c.Name, Type: c.Type})
			}
			to := &all[own+k]
			to.Numbers, to.Texts, to.Sets = append(to.Numbers, c.Numbers...), append(to.Texts, c.Texts...), append(to.Sets, c.Sets...)
		}
	}
	return all
}
