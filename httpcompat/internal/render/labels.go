package render

import (
	"github.com/kamaitachi/kamaitachi/internal/base/marketzone"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Labels holds the name of each column of a result as JSON, so that it is escaped once per
// response. It is reused between responses, and is not safe for concurrent use.
type Labels struct {
	// KeyZone is given if the rows of /data/v1 have the midnights of that zone as their keys.
	KeyZone marketzone.Zone

	text   []byte // a comma and a label for each column
	ends   []int
	shorts []shortLabel   // the labels once more, for rankings with a memo
	memo   *Memo          // of the handler; nil = none
	found  []*keptFigures // of each row
	lines  int            // cache lines that the cached data of a row had in the last answer

	printed []figure // the current row's numbers that were not in the memo

	asked []string // ids of the query, where some of them name row fields; else nil
	parts []labelPart
}

// NewLabels returns labels that render through a memo, which may be nil.
func NewLabels(m *Memo) Labels { return Labels{memo: m} }

// SetIDs sets the ids of the query, which may name row fields among its indicators. nil clears
// them.
func (l *Labels) SetIDs(ids []string) {
	if l.asked = nil; hasRowField(ids) {
		l.asked = ids
	}
}

// MixedIDs returns the ids of the query if some of them are row fields, and nil otherwise.
func (l *Labels) MixedIDs() []string { return l.asked }

// mixed reports whether the query names row fields among its ids.
func (l *Labels) mixed() bool { return l.asked != nil }

// label sets the labels of an answer with these columns. fixed are the fields that every entry has.
func (l *Labels) label(columns []string, fixed ...string) {
	if l.mixed() {
		l.mix(l.asked, columns, fixed...)
		return
	}
	l.set(columns)
}

// appendData appends the requested values and row fields of a row, each under its name. comma
// reports whether a field precedes them.
func (l *Labels) appendData(dst []byte, r *protocol.Result, row int, comma bool) []byte {
	if l.mixed() {
		return l.appendMixed(dst, r, row, comma)
	}
	return l.appendValues(dst, r, row, comma)
}

// shortLabel is a label with its comma, for copies of a fixed size.
type shortLabel struct {
	text   [step]byte // its beginning
	length int        // of the whole label
}

func (l *Labels) set(names []string) {
	l.text, l.ends, l.shorts = l.text[:0], l.ends[:0], l.shorts[:0]
	for _, name := range names {
		start := len(l.text)
		l.text = append(AppendText(append(l.text, ','), name), ':')
		l.ends = append(l.ends, len(l.text))
		if l.memo != nil {
			l.shorts = append(l.shorts, shortLabel{length: len(l.text) - start})
			copy(l.shorts[len(l.shorts)-1].text[:], l.text[start:])
		}
	}
}

// appendValues appends the values of a row, each under its name. comma reports whether a field
// precedes them.
func (l *Labels) appendValues(dst []byte, r *protocol.Result, row int, comma bool) []byte {
	start, rows := 0, r.Rows()
	for c, end := range l.ends {
		if v := r.Values[c*rows+row]; v == v { // the only NaN there is means "missing"
			if !comma {
				start++
			}
			comma = true
			dst = AppendNumber(append(dst, l.text[start:end]...), v)
		}
		start = end
	}
	return dst
}
