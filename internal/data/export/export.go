// Package export reads the reports of a table by queries, a page at a time, into frames with the
// columns of a canonical CSV. Whoever can answer two kinds of queries can be exported: a node, a
// gateway, or a cluster seen through the SDK.
//
// Memory is bounded by the page, whatever the table has. Each page shows one moment; all pages
// together do only if nothing is written meanwhile.
package export

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/data/dataframe"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Reader answers the queries of an export.
type Reader interface {
	Subjects(ctx context.Context, q *protocol.ListSubjects, l *protocol.SubjectList) error
	Query(ctx context.Context, q protocol.Query, r *protocol.Result) error
}

// Options say what is exported. The zero value works once Table is set: every declaration of every
// report.
type Options struct {
	// Table is that of the catalog. Files describe it to other clusters, so it should refer to
	// tables by name.
	Table protocol.Table
	// As is how queries name the table. Default its name.
	As string
	// IDs are indicators by id or code, and formulas. Default all indicators.
	IDs []string
	// Subjects, or those of Topic today. Default all.
	Subjects []string
	Topic    string
	// Range is that of report dates.
	Range       protocol.Range
	ReportTypes []string
	// KnownAt leaves out what was declared later.
	KnownAt protocol.Instant
	// Latest leaves out declarations that a later one supersedes.
	Latest bool
	// WithoutReports includes subjects that have no such report.
	WithoutReports bool
	// Described says that each row has the attributes of its subject, and not only the first.
	Described bool
	// Ahead has the next page asked for while the caller writes the one before.
	Ahead bool
	// AsFiled writes each value only in the declaration that filed it, and not in the amendments
	// that inherit it. An import would take a repeated value as filed again, and so as counted in
	// the shares of a later day. Latest overrides it, since it drops the declarations that filed.
	AsFiled bool
	// PageBytes bounds the memory of a page, with its rows and their text. Default 0: pages have
	// the size that is fastest.
	PageBytes int64
}

// Export reads a table. It is not safe for concurrent use.
type Export struct {
	// Subjects and Reports count what Next has returned.
	Subjects, Reports int
	// Applied is the applied index of the latest answer.
	Applied uint64
	// Renamed has the former keys in Options.Subjects, in byte order.
	Renamed []protocol.Renamed

	reader  Reader
	o       Options
	view    protocol.View
	rows    *dataframe.Reports
	chosen  *protocol.SubjectList // those of Options.Subjects; nil = they are listed
	after   string                // the last subject that was listed
	listed  bool                  // all were
	work    []task                // what is to be asked, the next one last
	size    int                   // subjects of the next query
	kinds   int                   // of their tags
	counted string                // the last subject that was counted
	ahead   chan *answer          // gets that of the next task; nil = it is not asked yet
	spare   *answer               // whose memory is used again
}

// answer is that of a query for a task.
type answer struct {
	task
	protocol.Result
	err error
}

// task is a part of an export that one query may answer.
type task struct {
	subjects []*protocol.Subject
	history  []protocol.SubjectVersion // of them, in the same order
	from, to int64
}

// Sizes of queries. An answer has about as many values as wanted, however many reports the subjects
// have.
const (
	listPage     = 1_000   // subjects that are listed at a time
	firstSize    = 16      // subjects of the first query
	wantedValues = 1 << 18 // of an answer
	leastValues  = 1 << 13 // of an answer, however small Options.PageBytes is
	valueBytes   = 64      // of memory for a value of a page, in all its forms
	maxKinds     = 1_000   // of tags: each is a column of every row
)

// pageValues returns how many values an answer should have.
func (o *Options) pageValues() int {
	if o.PageBytes == 0 {
		return wantedValues
	}
	return int(min(max(o.PageBytes/valueBytes, leastValues), wantedValues))
}

// Open begins an export. It looks at its subjects once, for the columns that their attributes need.
func Open(ctx context.Context, r Reader, o Options) (*Export, error) {
	e := &Export{reader: r, o: o, size: firstSize}
	if o.pageValues() < wantedValues { // It is not known yet how many reports a subject has.
		e.size = 1
	}
	indicators, err := indicatorsOf(&o.Table, o.IDs)
	if err != nil {
		return nil, err
	}
	e.view = protocol.View{Table: cmp.Or(o.As, o.Table.Name), ReportTypes: o.ReportTypes, KnownAt: o.KnownAt, With: protocol.WithSuperseded}
	if o.Latest {
		e.view.With = 0
	}
	for _, in := range indicators {
		e.view.IDs = append(e.view.IDs, in.ID)
	}
	if len(e.view.IDs) == 0 {
		e.view.IDs = []string{protocol.ReportDateField} // reports may stand although their indicators were deleted
	}
	layout, err := e.layout(ctx)
	if err != nil {
		return nil, err
	}
	layout.Indicators, e.kinds = indicators, len(layout.Kinds)
	e.rows = dataframe.NewReports(layout)
	e.rows.Table = &e.o.Table
	e.o.Table.Indicators = indicators // of what is exported
	if len(o.IDs) > 0 {               // they may need other indicators, and an exported formula becomes an indicator
		e.o.Table.Formulas, e.o.Table.Screens = nil, nil
	}
	return e, nil
}

// indicatorsOf returns the indicators of a table that are named by id or code; none named = all
// that were not deleted.
func indicatorsOf(t *protocol.Table, ids []string) ([]protocol.Indicator, error) {
	var found []protocol.Indicator
	for _, in := range t.Indicators {
		if len(ids) == 0 && !in.Retired {
			found = append(found, in)
		}
	}
	for _, id := range ids {
		at := slices.IndexFunc(t.Indicators, func(in protocol.Indicator) bool { return !in.Retired && (in.ID == id || in.Code == id && id != "") })
		var named protocol.Indicator
		if at >= 0 {
			named = t.Indicators[at]
		} else if f := t.Formula(id); f != nil {
			named = dataframe.AsIndicator(f)
		} else {
			return nil, protocol.Errorf(protocol.CodeUnknownIndicator, "table %s has no indicator %.80q", t.Name, id)
		}
		if !slices.ContainsFunc(found, func(in protocol.Indicator) bool { return in.ID == named.ID }) {
			found = append(found, named)
		}
	}
	return found, nil
}

// Columns returns a frame without rows.
func (e *Export) Columns() *dataframe.Frame {
	return &dataframe.Frame{Columns: e.rows.Columns, Table: e.rows.Table}
}

// Next returns the next rows, of which there may be none: reports by subject, the oldest first,
// and behind them the dated versions of the subject. They are valid until the next call. The error
// io.EOF ends the export.
func (e *Export) Next(ctx context.Context) (*dataframe.Frame, error) {
	e.rows.Empty()
	if e.ahead == nil {
		if err := e.ask(ctx); err != nil {
			return nil, err
		}
	}
	a := <-e.ahead
	e.ahead = nil
	if errors.Is(a.err, protocol.ErrTooLarge) && e.split(&a.task) {
		return &e.rows.Frame, nil
	}
	if a.err != nil {
		return nil, a.err
	}
	n, cells := len(a.subjects), len(a.Values)+len(a.Heads)*e.kinds
	e.size = max(min(n*e.o.pageValues()/max(cells, 1), 4*n, listPage), 1)
	if e.o.Ahead {
		if err := e.ask(ctx); err != nil && err != io.EOF {
			return nil, err
		}
	}
	e.Applied = a.Applied
	e.fill(a)
	e.spare = a
	return &e.rows.Frame, nil
}

// ask sends the query for the next task, and waits for its answer unless it is asked ahead.
func (e *Export) ask(ctx context.Context) error {
	t, err := e.next(ctx)
	if err != nil {
		return err
	}
	a := e.spare
	if e.spare = nil; a == nil {
		a = &answer{}
	}
	a.task = t
	q := protocol.Period{View: e.view, Range: protocol.Range{From: protocol.At(t.from), To: protocol.At(t.to)}}
	q.AsFiled = e.o.AsFiled && !e.o.Latest && e.o.Table.Amendments == protocol.AmendmentsMerge
	for _, s := range t.subjects {
		q.Subjects = append(q.Subjects, s.Key)
	}
	answered := make(chan *answer, 1)
	e.ahead = answered
	query := func() {
		a.err = e.reader.Query(ctx, &q, &a.Result)
		answered <- a
	}
	if e.o.Ahead {
		go query()
	} else {
		query()
	}
	return nil
}

// next takes the next task.
func (e *Export) next(ctx context.Context) (t task, err error) {
	if len(e.work) == 0 {
		if e.listed {
			return t, io.EOF
		}
		list := e.chosen
		if list != nil {
			e.listed = true
		} else if list, err = e.list(ctx, listPage); err != nil {
			return t, err
		}
		t = task{list.Subjects, list.History, protocol.MinTime, protocol.MaxTime}
		if e.o.Range.From.Given {
			t.from = e.o.Range.From.Seconds
		}
		if e.o.Range.To.Given {
			t.to = e.o.Range.To.Seconds
		}
		e.work = append(e.work, t)
	}
	last := len(e.work) - 1
	t = e.work[last]
	e.work = e.work[:last]
	if len(t.subjects) > e.size {
		first, rest := t.cut(e.size)
		e.work = append(e.work, rest)
		t = first
	}
	if len(t.subjects) == 0 {
		return e.next(ctx)
	}
	return t, nil
}

// cut divides a task behind n subjects.
func (t *task) cut(n int) (first, rest task) {
	first, rest = *t, *t
	first.subjects, rest.subjects = t.subjects[:n], t.subjects[n:]
	at := 0
	for at < len(t.history) && t.history[at].Subject < rest.subjects[0].Key {
		at++
	}
	first.history, rest.history = t.history[:at], t.history[at:]
	return first, rest
}

// split puts a task whose answer would be too large back in two parts: half of its subjects each,
// or of a single one half of the time. It returns false where there is nothing to divide.
func (e *Export) split(t *task) bool {
	first, rest := *t, *t
	switch {
	case len(t.subjects) > 1:
		e.size = len(t.subjects) / 2
		first, rest = t.cut(e.size)
	case t.from < t.to:
		first.to = t.from + (t.to-t.from)/2
		rest.from = first.to + 1
	default:
		return false
	}
	e.work = append(e.work, rest, first)
	return true
}

// fill turns an answer into rows.
func (e *Export) fill(a *answer) {
	r, group, versions := &a.Result, 0, a.history
	var order []int32 // row of the answer for each row; -1 = it has no report
	for _, s := range a.subjects {
		own := 0
		for own < len(versions) && versions[own].Subject == s.Key {
			own++
		}
		dated := versions[:own]
		versions = versions[own:]
		from, to := 0, 0
		if group < len(r.Groups) {
			if from, to = r.Group(group); r.Subjects[from].Key == s.Key {
				group++
			} else {
				from, to = 0, 0
			}
		}
		if from == to && !e.o.WithoutReports {
			continue
		}
		order = e.subject(order, s, dated, from, r.Heads[from:to])
	}
	for c := range e.rows.Indicators() {
		values, column := e.rows.Values(c), r.Column(c)
		for _, row := range order {
			v := protocol.Missing
			if row >= 0 {
				v = column[row]
			}
			*values = append(*values, v)
		}
	}
}

// subject appends the rows of a subject, without their values: its reports, and then its dated
// versions. It is described as it was from the beginning, which is what the first version says if
// there are any.
func (e *Export) subject(order []int32, s *protocol.Subject, versions []protocol.SubjectVersion, from int, heads []protocol.Head) []int32 {
	if len(versions) > 0 {
		first, base := &versions[0], *s
		base.Name, base.Status, base.Category, base.Topics, base.Tags = first.Name, first.Status, first.Category, first.Topics, first.Tags
		if first.Set&protocol.FieldFiscalYearEnd != 0 {
			base.FiscalYearEnd = first.FiscalYearEnd
		}
		s, versions = &base, versions[1:]
	}
	for i := len(heads) - 1; i >= 0; i-- { // the answer begins with the newest
		e.rows.Report(s, e.o.Described || i == len(heads)-1, &heads[i])
		order = append(order, int32(from+i))
	}
	if len(heads) == 0 {
		e.rows.Subject(s)
	}
	for i := range versions {
		e.rows.Version(&versions[i])
	}
	for len(order) < e.rows.Rows {
		order = append(order, -1)
	}
	if e.Reports += len(heads); e.counted != s.Key {
		e.counted = s.Key
		e.Subjects++
	}
	return order
}
