package importer

import "github.com/kamaitachi/kamaitachi/protocol"

// A database returns rows in any order, so nothing says which of the rows that share an identity is
// right. With MirrorOptions.OnRepeat, MirrorOptions.Agree decides their report.

// Repeats describes the rows of a source that share an identity with another row.
type Repeats struct {
	Rows       int
	Identities int      // each gives one report
	Examples   []string // the first identities
}

// findRepeats reports the identities that several of a subject's sorted rows have, and clears the
// values in which they conflict. In a market zone, only the rows of a day's latest time count.
func (d *differ) findRepeats(rows []sourceRow) {
	for end := len(rows); end > 1 && d.mo.OnRepeat != nil; {
		start := end - 1
		for start > 0 && compareRows(&rows[start-1].Report, &rows[end-1].Report) == 0 {
			start--
		}
		switch same := rows[start:end]; {
		case len(same) == 1:
		case d.mo.Parts:
			d.settleParts(same)
		default:
			d.settleRows(same)
		}
		end = start
	}
}

// settleRows gives the last of the rows of one identity what they agree on.
func (d *differ) settleRows(same []sourceRow) {
	last, count := &same[len(same)-1], 1
	for i := range len(same) - 1 {
		if same[i].recency != last.recency {
			continue
		}
		count++
		last.Report = d.mo.Agree(&same[i].Report, &last.Report)
		last.seen = last.Values
	}
	if count > 1 {
		d.mo.OnRepeat(&last.Report, 0, count)
	}
}

// settleParts is settleRows for the parts of a report, which repeat only their shared values.
func (d *differ) settleParts(parts []sourceRow) {
	last, values := &parts[len(parts)-1], map[int][]float64{} // The key is the column.
	for i := range parts {
		for column, value := range parts[i].Values {
			if parts[i].recency == last.recency && !protocol.IsMissing(value) {
				values[column] = append(values[column], value)
			}
		}
	}
	for column, all := range values {
		if len(all) == 1 {
			continue
		}
		d.mo.OnRepeat(&last.Report, column, len(all))
		agreed := protocol.Report{Values: all[:1]}
		for _, value := range all[1:] {
			agreed = d.mo.Agree(&agreed, &protocol.Report{Values: []float64{value}})
		}
		for i := 0; protocol.IsMissing(agreed.Values[0]) && i < len(parts); i++ {
			parts[i].Values = withValue(parts[i].Values, column, protocol.Missing)
		}
	}
}
