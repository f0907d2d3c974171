package server

import (
	"math"

	"github.com/kamaitachi/kamaitachi/internal/data/screenoption"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// What answering takes is estimated in points of about 20 ns on the machine of the benchmarks.
// Being wrong by a factor of a few is fine: it decides where a read runs, not what it answers.
const (
	// maxLoopCost is the most that one request may cost on a loop: about 100 us.
	maxLoopCost = 5_000
	// loopBudget is the most that a connection may cost a loop in one wake-up: about 1 ms.
	loopBudget = 50_000
	// maxLoopFrame is the longest frame that is decoded on a loop, in bytes.
	maxLoopFrame = 16 << 10

	forWorkers = math.MaxInt32 // always more than maxLoopCost
	baseCost   = 10            // cutting, header, reply
	getCost    = 2_000         // a whole history in full width; how long it is shows only when it is read

	subjectCost   = 2  // to look a subject up and rank it
	memberCost    = 1  // to rank a subject of a topic
	orderCost     = 4  // to add a subject of a topic to a sorted index, over ranking it
	historyFactor = 8  // to look for the newest report in a history, over taking the newest
	textFactor    = 20 // to rank a subject by a text, over a figure
	historyLen    = 40 // reports in a history: ten years of quarters
	listCost      = 20 // to list a subject with its attributes
	valuesPerCost = 4  // values and fields copied and encoded per point

	rankedListCost = baseCost + 50*subjectCost // of engine.Lists
	reportCost     = 2                         // of engine.ListedSeries, for each report

	// maxAudited is the maximum number of subjects whose notices are computed on a loop. Notices
	// may read the history of each one.
	maxAudited = 100

	scanCost     = 100   // to find the program of a screen
	bytesPerCost = 1_000 // of expressions that are evaluated for a subject per point
)

// rowsCost is what it costs to fill in and encode rows of so many indicators.
func rowsCost(rows int, v *protocol.View) int { return rows * (4 + len(v.IDs)) / valuesPerCost }

// pageRows returns how many rows a ranking over n subjects answers at most. named is the number
// of subjects that it names.
func pageRows(k *protocol.Ranking, named, n int) int {
	return min(protocol.PageRows(k.Limit, named), n)
}

// historic reports whether a view needs histories rather than the newest reports.
func historic(v *protocol.View, timestamp protocol.Instant, r protocol.Range) bool {
	return timestamp.Given || v.KnownAt.Given || len(v.ReportTypes) > 0 || r.From.Given || r.To.Given
}

// noChange is that of a query that is not prepared.
var noChange protocol.Change

// cost estimates a decoded request, by its operation's class.
func (s *scratch) cost(e nodeEngine, op protocol.Op, m protocol.Message) int {
	switch op.Operation().Cost {
	case protocol.CostFixed:
		return baseCost
	case protocol.CostEstimated:
		if q := s.queries[op]; q != nil {
			return costOf(e, q, &noChange)
		}
		return handlers[op].cost(e, s, m)
	}
	return forWorkers
}

// costOf estimates a query with a change.
func costOf(e nodeEngine, q protocol.Query, c *protocol.Change) int {
	if protocol.Condition(q) != "" {
		return forWorkers
	}
	if protocol.WantsNotices(q) {
		if topic, keys := q.Scope(); topic != "" || q.Asked().Listed(keys) > maxAudited {
			return forWorkers
		}
	}
	switch q := q.(type) {
	case *protocol.Snapshot:
		if q.Topic == "" {
			named := q.Listed(q.Subjects)
			return costRanking(named, named, subjectCost, &q.View, c.Ranking(q.Ranking), c.When(q.Timestamp), q.Range)
		}
		return costSet(e, q, c, q.Topic, memberCost, &q.View, q.Ranking, q.Timestamp, q.Range)
	case *protocol.SelectSnapshot:
		return costSet(e, q, c, q.Topic, subjectCost, &q.View, q.Ranking, q.Timestamp, q.Range)
	case *protocol.SelectPeriod:
		return baseCost + e.TopicSize(q.Topic)*(subjectCost+historyLen*memberCost)
	case *protocol.Period:
		return baseCost + q.Listed(q.Subjects)*(subjectCost+rowsCost(historyLen, &q.View))
	case *protocol.Recent:
		reports := c.Limit.Or(q.Limit)
		switch {
		case len(q.Periods) > 0:
			reports = len(q.Periods)
		default:
			reports = protocol.PageLimit(reports, protocol.DefaultRecentLimit, protocol.MaxRecentLimit)
		}
		return baseCost + q.Listed(q.Subjects)*(subjectCost+rowsCost(min(reports, historyLen), &q.View))
	case *protocol.Get:
		return getCost
	}
	return forWorkers
}

// costSet estimates a ranking of a topic or a selection, each of whose subjects costs so much:
// nothing where there is a sorted index, and otherwise perhaps the building of one.
func costSet(e nodeEngine, q protocol.Query, c *protocol.Change, topic string, each int, v *protocol.View,
	rank protocol.Ranking, timestamp protocol.Instant, span protocol.Range) int {
	rank, timestamp = c.Ranking(rank), c.When(timestamp)
	switch {
	case e.HasDerivedView(q, c):
		each = 0
	case !historic(v, timestamp, span):
		each *= orderCost
	}
	return costRanking(0, e.TopicSize(topic), each, v, rank, timestamp, span)
}

// costRanking estimates a ranking of n subjects, each of which costs so much. named is as for
// pageRows.
func costRanking(named, n, each int, v *protocol.View, k protocol.Ranking, timestamp protocol.Instant, span protocol.Range) int {
	if historic(v, timestamp, span) {
		each *= historyFactor
	}
	field := k.Field
	if field == "" && len(v.IDs) > 0 {
		field = v.IDs[0] // where the table has no operating_income
	}
	if field != protocol.ReportDateField && protocol.IsSortField(field) {
		each *= textFactor
	}
	return baseCost + n*each + rowsCost(pageRows(&k, named, n), v)
}

// costScreen estimates a screen by the length of its expressions. It is one whose columns are
// cached: the engine notices where they are not (engine.ErrExpensive).
func costScreen(e nodeEngine, _ *scratch, m protocol.Message) int {
	q := m.(*protocol.Screen)
	return costOfScreen(e, q, q.Limit)
}

func costOfScreen(e nodeEngine, q *protocol.Screen, limit int) int {
	members := len(q.Subjects)
	if q.Topic != "" {
		members = e.TopicSize(q.Topic)
	}
	if members == 0 || q.Saved != "" || q.Notices && members > maxAudited {
		return forWorkers
	}
	length := len(q.Where)
	for text := range screenoption.Expressions(q) {
		length += len(text)
	}
	for i := range q.Columns {
		length += len(q.Columns[i].Of)
	}
	for i := range q.Filters {
		length += len("x between 1 and 2") + len(q.Filters[i].In)
	}
	for i := range q.Sort {
		length += len(q.Sort[i].Of)
	}
	rows := min(protocol.PageRows(limit, q.Named()), members)
	return baseCost + scanCost + len(q.Params) + members*length/bytesPerCost + rows*(4+len(q.Columns))/valuesPerCost
}

// sheetCost is the usual cost of reading the sheet of a saved screen.
const sheetCost = 1_000

// costOnLoop returns the cost of a request on an event loop, given its estimate. There the engine
// serves a saved screen only from its sheet, and bounds that work itself.
func costOnLoop(m protocol.Message, estimate int) int {
	if q, ok := m.(*protocol.Screen); ok && q.Saved != "" {
		return sheetCost
	}
	return estimate
}

func costSubjects(_ nodeEngine, _ *scratch, m protocol.Message) int {
	q := m.(*protocol.ListSubjects)
	if len(q.Tags) > 0 || q.Topic != "" || q.MinReports > 0 || q.Query != "" || len(q.Permitted) > 0 {
		return forWorkers
	}
	limit := protocol.PageLimit(q.Limit, protocol.DefaultSearchLimit, protocol.MaxLimit)
	return baseCost + min(limit, protocol.MaxLimit)*listCost
}
