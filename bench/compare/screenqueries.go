package compare

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/ingest/sample/generator"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// query is a screen of all subjects, in our language, in SQL and for screens.py: three
// comparisons, optional further conditions, and the top 20 by a quotient. Names in braces are
// constants that change with each request.
type query struct {
	past  bool     // at screenDay, as known then
	dates dateSpan // with past: at a new date of this span in each request
	more  string   // further conditions
	from  string   // what SQL selects from; "" = the newest report of each subject
	sql   string   // more, in SQL
	args  string   // the constants of more, as further JSON fields for screens.py
}

const (
	comparisons = "operating_income > {x} and indicator_050 < {y} and indicator_101 > {z}"
	quotient    = "parent_holder_net_profit / indicator_200"
	screenPage  = 20
	screenDay   = 19_492 // 2023-05-15, in days since 1970
	screenDays  = 577    // around screenDay; on each, some reports are known and some are not yet
)

var (
	marketDates = dateSpan{first: screenDay - screenDays/2, days: screenDays}
	// periodDates are the days from screenDay on, when five quarters are known, as yoy needs.
	periodDates = dateSpan{first: screenDay, days: screenDays / 2}
)

var (
	newestScreen  = query{}
	pastScreen    = query{past: true}
	newDateScreen = query{past: true, dates: marketDates}
	periodScreen  = query{
		more: " and yoy(indicator_050) > {growth} and ttm(operating_income) > {x}",
		from: "newest join (select subject as its, quarter as then_, indicator_050 as ago from latest) as before " +
			"on its = subject and then_ = quarter - 4",
		sql: " and (indicator_050 - ago) / abs(nullif(ago, 0)) > {growth} and (select case when count(l.operating_income) = 4 then " +
			"sum(l.operating_income) end from latest as l where l.subject = newest.subject and " +
			"l.quarter between newest.quarter - 3 and newest.quarter) > {x}",
		args: `,"growth":{growth}`,
	}
	newDatePeriodScreen = query{past: true, dates: periodDates, more: periodScreen.more, args: periodScreen.args}
	groupScreen         = query{
		more: ` and pct(indicator_050, by = tag("concept")) < {part}`,
		from: "(select *, percent_rank() over (partition by concept, indicator_050 is null order by indicator_050) as part from newest) as ranked",
		sql:  " and part < {part}",
		args: `,"part":{part}`,
	}
)

// moving reports whether each request has a new date.
func (q *query) moving() bool { return q.dates.days > 0 }

// at returns the time of request n of a peer or a check, in seconds since 1970.
func (q *query) at(n int64) int64 {
	if q.moving() {
		return q.dates.checkTime(n)
	}
	return screenDay * protocol.SecondsPerDay
}

// build is the screenBuilder of the query.
func (q *query) build(rnd *rand.Rand, at int64) *protocol.Screen {
	return q.screen(constants(rnd, at), at)
}

// constants returns new values for the names in braces, for a request at a time.
func constants(rnd *rand.Rand, at int64) *strings.Replacer {
	above := func(least float64) string { return fmt.Sprintf("%.0f", least*(1+rnd.Float64())) }
	return strings.NewReplacer("{x}", above(1e8), "{y}", above(1e12), "{z}", above(1e7), "{growth}", fmt.Sprintf("%.6f", rnd.Float64()/100-0.1),
		"{part}", fmt.Sprintf("%.6f", 0.6+rnd.Float64()/5), "{day}", strconv.FormatInt(at/protocol.SecondsPerDay, 10))
}

// screen returns the query as a request to a node.
func (q *query) screen(c *strings.Replacer, at int64) *protocol.Screen {
	s := &protocol.Screen{Topic: generator.Topic, Where: c.Replace(comparisons + q.more), Limit: screenPage,
		Columns: []protocol.ScreenColumn{{Of: "operating_income"}, {As: "ratio", Of: quotient}}, Sort: []protocol.ScreenKey{{Of: "ratio"}}}
	if q.past {
		s.At = protocol.At(at)
		s.KnownAt = s.At
	}
	return s
}

// inSQL returns the statements of a database that selects the reports known at {day} with asOf.
func inSQL(asOf string) func(*query, *strings.Replacer) string {
	return func(q *query, c *strings.Replacer) string {
		from := cmp.Or(q.from, "newest")
		if q.past {
			from = asOf
		}
		return c.Replace(fmt.Sprintf("select subject, operating_income, parent_holder_net_profit / nullif(indicator_200, 0) as ratio "+
			"from %s where %s order by ratio desc nulls last, subject limit %d;", from, comparisons+q.sql, screenPage))
	}
}

// asCall returns the query as a call of screens.py.
func asCall(q *query, c *strings.Replacer) string {
	args := `"x":{x},"y":{y},"z":{z}` + q.args
	if q.past {
		args += `,"day":{day}`
	}
	return `@["screen",{` + c.Replace(args) + "}]"
}
