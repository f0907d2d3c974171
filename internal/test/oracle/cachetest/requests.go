package cachetest

import (
	"cmp"
	"fmt"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// Request is a read, and the way in which a client would send it.
type Request struct {
	Op      protocol.Op
	Message protocol.Message
	Route   Route
}

// Route is a way to send a request. All routes give the same response, so a Reader may ignore the
// route.
type Route int

// These are the values of Route.
const (
	// Plain sends the request each time.
	Plain Route = iota
	// Prepared prepares a ranking or a screen once, and then executes it.
	Prepared
	// Watched runs a screen as its watch does. The Reader must still return the whole page.
	Watched
)

// roundedColumn is the name of the column that has one of the roundedExpressions.
const roundedColumn = "rounded"

// kind is a kind of request.
type kind struct {
	name string
	// weight is the relative frequency of the kind.
	weight int
	// scope is the narrowest Scope that has the kind.
	scope Scope
	route Route
	build func(q *question) (protocol.Op, protocol.Message)
}

var kinds = []*kind{
	{name: "screen", weight: 12, scope: SingleResponses, build: screen},
	{name: "saved screen", weight: 10, scope: SingleResponses, build: savedScreen},
	{name: "prepared screen", weight: 1, scope: SingleResponses, route: Prepared, build: screen},
	{name: "watched screen", weight: 2, scope: SingleResponses, route: Watched, build: watchedScreen},
	{name: "groups", weight: 1, scope: SingleResponses, build: groups},
	{name: "explanation", weight: 1, scope: SingleResponses, build: explanation},
	{name: "screen at many dates", weight: 1, scope: AllRequests, build: backtest},
	{name: "panel", weight: 1, scope: AllRequests, build: panel},
	{name: "ranking by a formula", weight: 14, scope: Rankings, build: formulaRanking},
	{name: "ranking", weight: 4, scope: Rankings, build: storedRanking},
	{name: "prepared list", weight: 2, scope: Rankings, route: Prepared, build: listRanking},
	{name: "ranking by day", weight: 1, scope: SingleResponses, build: rankingByDay},
	{name: "history", weight: 3, scope: SingleResponses, build: history},
	{name: "recent reports", weight: 1, scope: SingleResponses, build: recent},
	{name: "search", weight: 1, scope: SingleResponses, build: search},
}

func (q *question) request() Request {
	op, message := q.kind.build(q)
	return Request{Op: op, Message: message, Route: q.kind.route}
}

var sectorSelection = protocol.Selection{Topic: "all", Kind: "sector", Keyword: "S2"}

// screen returns the parts of a screen that all kinds of screens have.
func (q *question) screen() protocol.Screen {
	s := protocol.Screen{
		Table: q.table, Where: q.where, Among: q.among, At: q.at, KnownAt: q.knownAt, Today: q.todaysUniverse,
		Fresh: q.fresh, ReportTypes: q.reportTypes, Notices: q.notices,
	}
	for i, expression := range q.expressions {
		s.Columns = append(s.Columns, protocol.ScreenColumn{As: fmt.Sprint("c", i), Of: expression})
	}
	s.Columns = append(s.Columns, protocol.ScreenColumn{As: roundedColumn, Of: q.rounded})
	switch q.universe {
	case aTopic:
		s.Topic = "listed"
	case aList:
		s.Subjects = q.list
	case aSelection:
		s.Selection = sectorSelection
	}
	return s
}

// sortedScreen returns a screen with sort keys and a page.
func (q *question) sortedScreen() protocol.Screen {
	s := q.screen()
	s.Limit = q.limit
	s.Sort = []protocol.ScreenKey{{Of: "c0", Order: q.order}}
	if q.combines {
		s.Sort = append(s.Sort, protocol.ScreenKey{Of: "c1"})
	}
	return s
}

func screen(q *question) (protocol.Op, protocol.Message) {
	return protocol.OpScreen, new(q.sortedScreen())
}

// watchedScreen is a short page of the present, since only that is updated incrementally.
func watchedScreen(q *question) (protocol.Op, protocol.Message) {
	s := q.sortedScreen()
	s.At, s.KnownAt = protocol.Instant{}, protocol.Instant{}
	s.Notices = false
	s.Limit = 20
	s.Columns = []protocol.ScreenColumn{s.Columns[0], {As: "c1", Of: "px.close"}}
	return protocol.OpScreen, &s
}

func groups(q *question) (protocol.Op, protocol.Message) {
	g := &protocol.Groups{Screen: q.screen(), By: `tag("sector")`}
	g.Columns = []protocol.ScreenColumn{{As: "middle", Of: "median(px.close)"}, {As: "total", Of: "max(finance.trailing)"}}
	return protocol.OpGroups, g
}

func explanation(q *question) (protocol.Op, protocol.Message) {
	return protocol.OpExplain, &protocol.Explain{Screen: q.sortedScreen(), Subject: benchmark}
}

// dates returns the ends of four days. The last day is that of the question.
func (q *question) dates() (dates []int64) {
	last := cmp.Or(q.at.Seconds/protocol.SecondsPerDay, firstDay)
	for day := last - 3; day <= last; day++ {
		dates = append(dates, endOf(day))
	}
	return dates
}

// knowledge returns the option known_at in the form of a query at many dates.
func (q *question) knowledge() (protocol.Knowledge, protocol.Instant) {
	if q.knownAt.Seconds == protocol.MaxTime {
		return protocol.KnownLatest, protocol.Instant{}
	}
	if q.knownAt.Given {
		return protocol.KnownByDay, q.knownAt
	}
	return protocol.KnownAtDate, protocol.Instant{}
}

func backtest(q *question) (protocol.Op, protocol.Message) {
	b := &protocol.Backtest{Screen: q.sortedScreen(), Dates: q.dates()}
	b.At = protocol.Instant{}
	b.Known, b.KnownAt = q.knowledge()
	return protocol.OpBacktest, b
}

func panel(q *question) (protocol.Op, protocol.Message) {
	p := &protocol.Panel{Screen: q.screen(), Dates: q.dates()}
	p.At = protocol.Instant{}
	p.Known, p.KnownAt = q.knowledge()
	return protocol.OpPanel, p
}

func (q *question) view(withFormulas bool) protocol.View {
	v := protocol.View{Table: q.table, IDs: q.fieldNames(withFormulas), ReportTypes: q.reportTypes}
	// Only screens know "latest", which is the default of all other queries.
	if q.knownAt.Seconds != protocol.MaxTime {
		v.KnownAt = q.knownAt
	}
	return v
}

func formulaRanking(q *question) (protocol.Op, protocol.Message) { return ranking(q, true) }

func storedRanking(q *question) (protocol.Op, protocol.Message) { return ranking(q, false) }

func ranking(q *question, byFormula bool) (protocol.Op, protocol.Message) {
	view := q.view(byFormula)
	order := protocol.Ranking{Field: view.IDs[0], Order: q.order, Limit: q.limit}
	// Notices keep a ranking off the direct path and out of the reply cache, so they are rare.
	notices := q.notices && q.combines
	// A ranking has no spans, so a span stands for a request without the field.
	fresh := map[string]string{"": protocol.FreshCurrent, protocol.FreshNone: protocol.FreshNone}[q.fresh]
	if q.universe == aSelection {
		return protocol.OpSelectSnapshot, &protocol.SelectSnapshot{
			Selection: sectorSelection, View: view, Ranking: order, Timestamp: q.at, Range: q.span, Where: q.where, Notices: notices,
			Fresh: fresh,
		}
	}
	s := &protocol.Snapshot{View: view, Ranking: order, Timestamp: q.at, Range: q.span, Where: q.where, Notices: notices, Fresh: fresh}
	switch q.universe {
	case aList:
		s.Subjects = q.list
	case aTopic:
		s.Topic = "listed"
	default:
		s.Topic = "all"
	}
	return protocol.OpSnapshot, s
}

// listRanking is a watchlist, which is the most frequent request.
func listRanking(q *question) (protocol.Op, protocol.Message) {
	view := protocol.View{Table: q.table, IDs: q.fieldNames(q.combines), ReportTypes: q.reportTypes}
	order := protocol.Ranking{Field: view.IDs[0], Order: q.order, Limit: q.limit}
	return protocol.OpSnapshot, &protocol.Snapshot{View: view, Ranking: order, Subjects: q.list}
}

// period returns the report dates of a history: a few days or quarters up to the question's date.
func (q *question) period() protocol.Range {
	from := int64(firstDay - 6)
	if q.table == "finance" {
		from = firstDay - 300
	}
	if q.at.Given {
		from = min(from, q.at.Seconds/protocol.SecondsPerDay)
	}
	return protocol.Range{From: protocol.At(startOf(from)), To: q.at}
}

func rankingByDay(q *question) (protocol.Op, protocol.Message) {
	view := q.view(q.combines)
	order := protocol.Ranking{Field: view.IDs[0], Order: q.order, Limit: 5}
	return protocol.OpSelectPeriod, &protocol.SelectPeriod{Selection: sectorSelection, View: view, Ranking: order, Range: q.period()}
}

func history(q *question) (protocol.Op, protocol.Message) {
	return protocol.OpPeriod, &protocol.Period{View: q.view(!q.combines), Subjects: q.list, Range: q.period(), Adjusted: q.adjusted}
}

func recent(q *question) (protocol.Op, protocol.Message) {
	return protocol.OpRecent, &protocol.Recent{View: q.view(q.combines), Subjects: q.list, Limit: 4, Adjusted: q.adjusted}
}

func search(q *question) (protocol.Op, protocol.Message) {
	return protocol.OpSubjects, &protocol.ListSubjects{Query: "bank", Topic: "listed", At: q.at, Limit: 200}
}
