package engine

import (
	"context"
	"slices"
	"sort"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/feedstate"
	"github.com/kamaitachi/kamaitachi/internal/query/hidden"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/derived"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// Subjects lists subjects in key order, or the matches of a search. The subjects in l are immutable
// and may be kept.
func (e *Engine) Subjects(q *protocol.ListSubjects, l *protocol.SubjectList) error {
	return e.run(context.Background(), &request{op: protocol.OpSubjects, message: q, response: l})
}

// list executes a request for subjects or values, whose scope is resolved.
func (r *request) list(e *Engine, rt *derived.Root, scope *listScope) error {
	if q, ok := r.message.(*protocol.ListValues); ok {
		return listValues(rt, q, scope, r.response.(*protocol.ValueList))
	}
	return e.subjects(rt, r.message.(*protocol.ListSubjects), scope, r.response.(*protocol.SubjectList))
}

// subjects is Subjects at one root.
func (e *Engine) subjects(rt *derived.Root, q *protocol.ListSubjects, scope *listScope, l *protocol.SubjectList) error {
	l.Applied, l.Subjects, l.History, l.Numbers = rt.Applied(), l.Subjects[:0], l.History[:0], l.Numbers[:0]
	if q.Numbered {
		l.Numbers = protocol.AppendEpoch(l.Numbers, rt.NumberEpoch())
	}
	if err := validate.Instant("at", q.At); err != nil {
		return err
	}
	p := plan{TableRef: derived.TableRef{Root: rt}}
	p.Root.ResolveDay(&p.Selection, q.At, protocol.Instant{})
	_, limit, err := validate.Page(0, q.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
	if err != nil {
		return err
	}
	from, err := rt.Listed(q.Topic, &p.Selection, q.Query == "" || slices.ContainsFunc(q.Tags, hidden.IsTag))
	if err != nil {
		return err
	}
	from, err = scope.keep(&rt.Root, from)
	if err != nil {
		return err
	}
	for _, t := range q.Tags {
		if t.Kind == "" {
			return protocol.Errorf(protocol.CodeBadRequest, "tags: a tag has no kind")
		}
	}
	if q.Query != "" {
		if from, err = e.search(&p, q, from, limit); err != nil {
			return err
		}
	}
	return p.listSubjects(q, from, limit, l)
}

// listSubjects appends up to limit subjects of from that follow q.After and have its tags.
func (p *plan) listSubjects(q *protocol.ListSubjects, from []uint32, limit int, l *protocol.SubjectList) error {
	rt, start := p.Root, 0
	if q.After != "" {
		start = sort.Search(len(from), func(i int) bool { return rt.Subject(from[i]).Key > q.After })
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
		if t := rt.TimelineOf(n); t != nil && q.History {
			if l.History = t.AppendTo(l.History); len(l.History) > protocol.MaxResultRows {
				return protocol.Errorf(protocol.CodeTooLarge, "history: more than %d versions; request "+
					"fewer subjects", protocol.MaxResultRows)
			}
		}
		if q.Numbered {
			l.Numbers = protocol.AppendNumber(l.Numbers, rt.ClientNumber(n))
		}
	}
	return nil
}

// StoredSubject returns the initial attributes and the dated versions of a subject, which are
// immutable. initial is nil if the subject does not exist.
func (e *Engine) StoredSubject(key string) (initial *protocol.Subject, dated []protocol.SubjectVersion) {
	rt := e.current()
	n, ok := rt.Find(key)
	if !ok {
		return nil, nil
	}
	return rt.Attributes(n)
}

// Shadowed returns the subjects of which a write without a day has set what a dated version says
// otherwise today.
func (e *Engine) Shadowed(p *protocol.PutSubjects) (keys []string) {
	rt := e.current()
	for i := range p.Subjects {
		u := &p.Subjects[i]
		n, ok := rt.Find(u.Key)
		if !ok || u.Effective.Given || slices.Contains(keys, u.Key) {
			continue
		}
		if t := rt.TimelineOf(n); t != nil && t.Covers(u, rt.Today()) {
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
	c := &protocol.Catalog{Applied: rt.Applied(), Version: rt.Catalog().Version()}
	for _, t := range rt.Catalog().CopyTables() {
		if t != model.DeletedTable {
			c.Tables = append(c.Tables, t)
		}
	}
	sort.Slice(c.Tables, func(i, j int) bool { return c.Tables[i].Number < c.Tables[j].Number })
	return c
}

// TableSettings returns a table of the catalog by its name or number, or nil. The caller must not
// change the table.
func (e *Engine) TableSettings(table string) *protocol.Table {
	c := e.root.Load().Catalog()
	if slot, ok := c.Find(table); ok {
		return c.Table(slot)
	}
	return nil
}

// TopicSize returns how many subjects a topic has; 0 for one that does not exist.
func (e *Engine) TopicSize(topic string) int { return len(e.root.Load().TopicMembers(topic)) }

// Stats is what the engine counts, at one moment.
type Stats struct {
	Applied  uint64
	Tables   int
	Subjects int
	Series   int // subjects with reports, summed over tables
	Reports  int
	Values   int // present values of all reports, with those that amendments inherit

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

	Cursors, CursorBytes int // that keep the pages of results

	KeptRoots int // earlier indexes that At can read
	KeptBytes int // estimated heap of those that no reader holds

	LongQueries     int
	QueryBytes      int64  // working memory that queries have reserved
	QueriesRejected uint64 // by Options.MaxLongQueries or QueryBytes
	QueriesCanceled uint64 // long ones
}

// Stats returns the counts of this moment.
func (e *Engine) Stats() Stats {
	rt := e.root.Load()
	s := Stats{Applied: rt.Applied(), Tables: rt.Catalog().TableCount(), Subjects: len(rt.AllSubjects())}
	for slot := range rt.Slots() {
		t := rt.Table(slot)
		s.Series += t.SeriesCount()
		s.Reports += t.ReportCount()
		s.Values += t.ValueCount()
	}
	s.ColumnBytes, s.ColumnMax, s.HistoryBytes = rt.ColumnBytes(), int(e.heapBytes), rt.HistoryBytes()
	if e.historyBytes > 0 || e.heapBytes > 0 {
		s.HistoryMax = e.writer.HistoryLimit(&rt.Root)
	}
	s.OrdersBuilt, s.OrderMax = e.derived.BuiltCount(), e.derived.Limit(rt.SubjectLimit())
	s.Orders, s.Pasts, s.Ranks, s.RowCaches = rt.Counts()
	s.OrderBytes = rt.ViewBytes()
	s.ScreenBytes = e.screens.CachedBytes()
	s.LongQueries, s.QueryBytes, s.QueriesRejected, s.QueriesCanceled = e.queries.Counts()
	s.Cursors, s.CursorBytes = e.cursors.Counts()
	s.KeptRoots, s.KeptBytes = e.kept.counts(rt.Applied())
	return s
}

// Epoch returns the epoch of the subjects' numbers; 0 = they have none.
func (e *Engine) Epoch() uint64 {
	rt := e.root.Load()
	if rt.Applied() == 0 {
		return rt.FirstEpoch() // the first write begins it
	}
	return rt.NumberEpoch()
}

// Imports returns the imports that are remembered, oldest first.
func (e *Engine) Imports() *protocol.ImportList {
	rt := e.root.Load()
	l := &protocol.ImportList{Applied: rt.Applied()}
	for _, m := range rt.Imports() {
		l.Imports = append(l.Imports, *m)
	}
	return l
}

// Feeds returns the records of all feeds, by name, and the verdict on each table.
func (e *Engine) Feeds() *protocol.FeedList {
	rt := e.root.Load()
	feeds := slices.Clone(e.observedFeeds(rt))
	for i := range feeds {
		feeds[i].Failing = feedstate.Failing(&feeds[i])
	}
	return &protocol.FeedList{Applied: rt.Applied(), Feeds: feeds, Now: e.now(), Delays: e.tableDelays(rt)}
}
