package notices

import (
	"github.com/kamaitachi/kamaitachi/server/engine/internal/buffers"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/partial"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// findings is all that notices need to know of the data. Each shard fills it in for its own
// subjects, in two rounds: Inspect, and then FollowUp, which counts what depends on the merged
// results of the first or is costly. Describe turns the merged findings into notices.
type findings struct {
	tables []tableFindings          // by usage
	days   map[string]tableFindings // of a ranking by day, in place of tables
	spans  int                      // that a day has

	// Of the option fresh: the subjects before and after it, and their newest report if it keeps
	// none.
	seen, kept int
	newest     int64

	intraday        int    // the subjects whose windows meet several report dates in one day
	intradayExample string // the smallest key, a zero byte, and the start of the message

	late affected // see lateranks.go

	keys *keyFindings // nil unless HasKeys
}

// tableFindings is the findings of one usage of a table. Counts are of subjects.
type tableFindings struct {
	spans []spanCounts   // by the usage's Spans
	types map[string]int // of the current reports that are compared

	alternating      int            // whose report types alternate without being one series
	alternatingTypes map[string]int // their reports of a year, by likely span, as in "half:6"

	later int // whose reports were declared after the timestamp of a ranking

	assumed        int    // whose fiscal year is assumed to end in December
	assumedExample string // the smallest key

	returnedRivals bool // a report on the page was chosen over one of an unrelated type

	// Of the second round.
	rivals       int
	rivalExample string // the smallest key, the chosen type and the other, separated by zero bytes
}

// spanCounts counts the current reports of a flow.
type spanCounts struct {
	byMonths [pit.YearMonths + 1]int // 0 is a report without a fiscal quarter
	longest  bool                    // one has the type with the longest span
}

// first is the partial.Value of the first round.
func (f *findings) first(m *partial.Fold) {
	m.Sum(&f.seen, &f.kept, &f.intraday)
	m.Least(&f.intradayExample)
	m.Max(&f.newest)
	m.Sum(&f.late.count)
	m.Least(&f.late.example)
	for i := range f.tables {
		f.tables[i].first(m)
	}
	partial.Map(m, &f.days, func(t *tableFindings) {
		t.spans = buffers.Grown(t.spans, f.spans-len(t.spans))
		t.first(m)
	})
}

func (t *tableFindings) first(m *partial.Fold) {
	m.Sum(&t.alternating, &t.later, &t.assumed)
	for i := range t.spans {
		m.Any(&t.spans[i].longest)
		for months := range t.spans[i].byMonths {
			m.Sum(&t.spans[i].byMonths[months])
		}
	}
	m.Counts(&t.types)
	m.Counts(&t.alternatingTypes)
	m.Least(&t.assumedExample)
	m.Any(&t.returnedRivals)
}

// second is the partial.Value of the second round.
func (f *findings) second(m *partial.Fold) {
	fields := func(t *tableFindings) {
		m.Sum(&t.rivals)
		m.Least(&t.rivalExample)
	}
	for i := range f.tables {
		fields(&f.tables[i])
	}
	partial.Map(m, &f.days, fields)
	f.keys.second(m)
}
