package decode

import (
	"github.com/kamaitachi/kamaitachi/internal/data/times"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// queryKind is how the body of one operation becomes a query.
type queryKind struct {
	fields fieldSet
	fill   func(*body, *queries) (protocol.Query, error)
}

// queryKinds has the operations whose query is in a body.
var queryKinds = [protocol.MaxOp + 1]queryKind{
	protocol.OpSnapshot: {snapshotFields, func(b *body, q *queries) (protocol.Query, error) {
		return &q.snapshot, b.snapshot(&q.snapshot)
	}},
	protocol.OpPeriod: {periodFields, func(b *body, q *queries) (protocol.Query, error) {
		return &q.period, b.period(&q.period)
	}},
	protocol.OpRecent: {recentFields, func(b *body, q *queries) (protocol.Query, error) {
		return &q.recent, b.recent(&q.recent)
	}},
	protocol.OpSelectSnapshot: {selectSnapshotFields, func(b *body, q *queries) (protocol.Query, error) {
		return &q.selectSnapshot, b.selectSnapshot(&q.selectSnapshot)
	}},
	protocol.OpSelectPeriod: {selectPeriodFields, func(b *body, q *queries) (protocol.Query, error) {
		return &q.selectPeriod, b.selectPeriod(&q.selectPeriod)
	}},
	protocol.OpSearch: {searchFields, func(b *body, q *queries) (protocol.Query, error) {
		return &q.search, b.search(&q.search)
	}},
}

// fieldsV2 replaces the fields of some operations on the routes of /api/v2. The rankings of all
// other routes keep every subject, as those of the legacy server did.
var fieldsV2 = [protocol.MaxOp + 1]fieldSet{
	protocol.OpSnapshot:       union(snapshotFields, freshField),
	protocol.OpSelectSnapshot: union(selectSnapshotFields, freshField),
}

// queries has the memory for each kind of query; an exchange uses one of them.
type queries struct {
	snapshot       protocol.Snapshot
	period         protocol.Period
	recent         protocol.Recent
	selectSnapshot protocol.SelectSnapshot
	selectPeriod   protocol.SelectPeriod
	search         protocol.Search
}

// reset clears the queries. Memory for the period ends of the next one stays.
func (q *queries) reset() {
	periods := q.recent.Periods[:0]
	if cap(periods) > maxKeptItems {
		periods = nil
	}
	*q = queries{recent: protocol.Recent{Periods: periods}}
}

// The fields of each path.
var (
	snapshotFields = union(viewFields, subjectFields, rankingFields, timeFields, spanFields, analysisFields, fieldSet{
		"topic": func(b *body, r *reader) { b.topic = r.OptionalText() },
	})
	periodFields = union(viewFields, subjectFields, spanFields, fieldSet{
		"superseded": func(b *body, r *reader) { b.superseded = r.OptionalBool() },
		"adjusted":   func(b *body, r *reader) { b.adjusted = r.OptionalBool() },
	})
	recentFields = union(viewFields, subjectFields, fieldSet{
		"periods":    func(b *body, r *reader) { b.periods, b.noPeriods = r.listOrNone(b.periods) },
		"limit":      rankingFields["limit"],
		"superseded": periodFields["superseded"],
		"adjusted":   periodFields["adjusted"],
	})
	selectSnapshotFields = union(viewFields, selectionField, rankingFields, timeFields, spanFields, analysisFields)
	selectPeriodFields   = union(viewFields, selectionField, rankingFields, spanFields, analysisFields)
	searchFields         = union(fieldSet{
		"tableId":    (*body).nameTable,
		"table":      (*body).nameTable,
		"id":         (*body).nameTable,
		"subjectIds": func(b *body, r *reader) { b.subjects = r.List(b.subjects) },
		"startTime":  func(b *body, r *reader) { b.startTime = r.asFrom(r.rangeEndOrZero(times.Span.Lower)) },
		"endTime":    func(b *body, r *reader) { b.endTime = r.asTo(r.rangeEndOrZero(times.Span.Upper)) },
		"offset":     rankingFields["offset"],
		"limit":      rankingFields["limit"],
	})
)

// Parts of answers: all show the subject, series also show the report.
const (
	withSubject = protocol.WithSubjects
	withReport  = protocol.WithSubjects | protocol.WithReports
)

// usualIDs are the indicators of a snapshot or period query that names none (http-compatibility.md,
// Parity). If the table lacks one of them, the query must name its indicators.
var usualIDs = []string{protocol.OperatingIncome, "parent_holder_net_profit"}

func (b *body) snapshot(q *protocol.Snapshot) (err error) {
	*q = protocol.Snapshot{Topic: b.topic, Timestamp: b.timestamp, Where: b.where, Notices: b.notices, Fresh: b.fresh}
	if err = b.fillView(&q.View, withSubject); err != nil {
		return err
	}
	if err = b.fillRanking(&q.View, &q.Ranking); err != nil {
		return err
	}
	if q.Subjects, err = b.askedSubjects(); err != nil {
		return err
	}
	b.fillUsual(&q.View)
	q.Range, err = b.span()
	return err
}

// fillUsual adds the usual indicators to a query that names none.
func (b *body) fillUsual(v *protocol.View) {
	if b.usual = len(v.IDs) == 0; b.usual {
		v.IDs = usualIDs
	}
}

func (b *body) period(q *protocol.Period) (err error) {
	*q = protocol.Period{Range: protocol.Range{From: b.from, To: b.to}, Adjusted: b.adjusted}
	if err = b.fillView(&q.View, withReport); err != nil {
		return err
	}
	if b.superseded {
		q.With |= protocol.WithSuperseded
	}
	b.fillUsual(&q.View)
	q.Subjects, err = b.askedSubjects()
	return err
}

// recent fills a recent query. Its period ends go into q.Periods[:0].
func (b *body) recent(q *protocol.Recent) (err error) {
	*q = protocol.Recent{Limit: int(b.limit), Periods: q.Periods[:0], Adjusted: b.adjusted}
	if err = b.fillView(&q.View, withReport); err != nil {
		return err
	}
	if b.superseded {
		q.With |= protocol.WithSuperseded
	}
	if b.noPeriods {
		q.ReportTypes = []string{noReportType}
	}
	for _, text := range b.periods {
		end, err := times.Date(text)
		if err != nil {
			return FieldError("periods", "%.40q: %v", text, err)
		}
		q.Periods = append(q.Periods, end)
	}
	q.Subjects, err = b.askedSubjects()
	return err
}

func (b *body) selectSnapshot(q *protocol.SelectSnapshot) (err error) {
	*q = protocol.SelectSnapshot{Selection: b.selection, Timestamp: b.timestamp, Where: b.where, Notices: b.notices, Fresh: b.fresh}
	if err = b.fillView(&q.View, withSubject); err != nil {
		return err
	}
	if err = b.fillRanking(&q.View, &q.Ranking); err != nil {
		return err
	}
	q.Range, err = b.span()
	return err
}

func (b *body) selectPeriod(q *protocol.SelectPeriod) (err error) {
	*q = protocol.SelectPeriod{Selection: b.selection, Range: protocol.Range{From: b.from, To: b.to}, Where: b.where, Notices: b.notices}
	if err = b.fillView(&q.View, withReport); err != nil {
		return err
	}
	return b.fillRanking(&q.View, &q.Ranking)
}

func (b *body) search(q *protocol.Search) error {
	*q = protocol.Search{
		Table: b.table, Subjects: b.subjects, Offset: int(b.offset), Limit: int(b.limit),
		Range: protocol.Range{From: b.startTime, To: b.endTime},
	}
	return nil
}
