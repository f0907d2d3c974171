package engine

import (
	"slices"
	"sort"
	"strings"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Subjects lists subjects in key order. The subjects in l are immutable and may be kept.
func (e *Engine) Subjects(q *protocol.ListSubjects, l *protocol.SubjectList) error {
	rt := e.current()
	l.Applied, l.Subjects, l.History, l.Numbers = rt.applied, l.Subjects[:0], l.History[:0], l.Numbers[:0]
	if q.Numbered {
		l.Numbers = protocol.AppendEpoch(l.Numbers, rt.numbers.epoch)
	}
	if err := checkInstant("at", q.At); err != nil {
		return err
	}
	p := plan{tableAt: tableAt{root: rt}}
	p.resolveDay(q.At, protocol.Instant{})
	_, limit, err := checkPage(0, q.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
	if err != nil {
		return err
	}
	from := rt.all
	if q.Topic != "" {
		if from, err = rt.topic(q.Topic); err != nil {
			return err
		}
		if p.past {
			from = rt.topicAt(q.Topic, p.day)
		}
	}
	if q.MinReports > 0 {
		if from, err = rt.withReports(from, q.Table, q.MinReports); err != nil {
			return err
		}
	}
	for _, t := range q.Tags {
		if t.Kind == "" {
			return protocol.Errorf(protocol.CodeBadRequest, "tags: a tag has no kind")
		}
	}
	start := 0
	if q.After != "" {
		start = sort.Search(len(from), func(i int) bool { return rt.subject(from[i]).Key > q.After })
	}
	for _, n := range from[start:] {
		if len(l.Subjects) == limit {
			break
		}
		s := p.subject(n)
		if !hasAll(s.Tags, q.Tags) {
			continue
		}
		l.Subjects = append(l.Subjects, s)
		if t := rt.dated.of(n); t != nil && q.History {
			if l.History = t.appendTo(l.History); len(l.History) > protocol.MaxResultRows {
				return protocol.Errorf(protocol.CodeTooLarge, "history: more than %d versions; request "+
					"fewer subjects", protocol.MaxResultRows)
			}
		}
		if q.Numbered {
			l.Numbers = protocol.AppendNumber(l.Numbers, *rt.numberOf(n))
		}
	}
	return nil
}

// Shadowed returns the subjects of which a write without a day has set what a dated version says
// otherwise today.
func (e *Engine) Shadowed(p *protocol.PutSubjects) (keys []string) {
	rt := e.current()
	if rt.dated == nil {
		return nil
	}
	for i := range p.Subjects {
		u := &p.Subjects[i]
		n, ok := rt.find(u.Key)
		if !ok || u.Effective.Given || slices.Contains(keys, u.Key) {
			continue
		}
		if t := rt.dated.of(n); t != nil && t.covers(u, rt.today) {
			keys = append(keys, strings.Clone(u.Key))
		}
	}
	return keys
}

// hasAll reports whether a subject carries every asked tag; an empty text matches any of its kind.
func hasAll(have, asked []protocol.Tag) bool {
next:
	for _, want := range asked {
		for _, t := range have {
			if t.Kind == want.Kind && (want.Text == "" || t.Text == want.Text) {
				continue next
			}
		}
		return false
	}
	return true
}

// Catalog returns the tables of this moment in the order of their numbers. They are immutable and
// may be kept.
func (e *Engine) Catalog() *protocol.Catalog {
	rt := e.root.Load()
	c := &protocol.Catalog{Applied: rt.applied, Version: rt.catalog.version}
	for _, t := range rt.catalog.tables {
		if t != noTable {
			c.Tables = append(c.Tables, t)
		}
	}
	sort.Slice(c.Tables, func(i, j int) bool { return c.Tables[i].Number < c.Tables[j].Number })
	return c
}

// TopicSize returns how many subjects a topic has; 0 for one that does not exist.
func (e *Engine) TopicSize(topic string) int { return len(e.root.Load().topics[topic]) }

// Stats is what the engine counts, at one moment.
type Stats struct {
	Applied  uint64
	Tables   int
	Subjects int
	Series   int // subjects with reports, summed over tables
	Reports  int
	Values   int // present values of all reports

	ColumnBytes  int // heap of subjects, newest values and dates
	ColumnMax    int // limit of ColumnBytes, beyond which the engine does not open; 0 = none
	HistoryBytes int // heap of series
	HistoryMax   int // limit beside these columns; 0 = none

	Orders      int    // sorted indexes of topics, those of as-of views too
	Pasts       int    // as-of views of tables
	Ranks       int    // rank columns
	RowCaches   int    // of wide or large tables
	OrdersBuilt uint64 // derived views, since the engine was opened
	OrderBytes  int    // heap of derived views
	OrderMax    int    // limit of OrderBytes
	ScreenBytes int    // heap of columns that are kept for screens
}

// Stats returns the counts of this moment.
func (e *Engine) Stats() Stats {
	rt := e.root.Load()
	s := Stats{Applied: rt.applied, Tables: len(rt.catalog.byNum), Subjects: len(rt.all)}
	for _, t := range rt.tables {
		s.Series += t.series
		s.Reports += t.reports
		s.Values += t.values
	}
	s.ColumnBytes, s.ColumnMax, s.HistoryBytes = rt.columnBytes(), int(e.heapBytes), rt.historyBytes()
	if e.historyBytes > 0 || e.heapBytes > 0 {
		s.HistoryMax = e.historyLimit(rt)
	}
	s.OrdersBuilt, s.OrderMax = e.derived.built.Load(), e.derived.limit(rt)
	s.Orders, s.Pasts, s.Ranks = rt.indexes.len(), rt.asOfViews.len(), rt.ranks.len()
	s.RowCaches, s.OrderBytes = len(rt.rows), rt.derivedBytes()
	s.ScreenBytes = e.columns.bytes()
	if s.Pasts > 0 {
		for _, p := range rt.asOfViews.list {
			s.Orders += p.indexes.len()
		}
	}
	return s
}
