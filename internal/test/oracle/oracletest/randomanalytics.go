package oracletest

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// RunAnalytics compares screens over a market of several cadences, with writes in between. Each
// query is repeated after later writes, and with other constants, so that results that the target
// keeps are checked. It returns the first difference, or "".
func RunAnalytics(t *rapid.T, target Target) string { return runAnalytics(t, target).failure }

// CheckAnalytics is the body of a rapid.Check of RunAnalytics.
func CheckAnalytics(t *rapid.T, open func() Target) {
	target := open()
	closeAfter(t, target)
	if failure := RunAnalytics(t, target); failure != "" {
		t.Fatal(failure)
	}
}

func runAnalytics(t *rapid.T, target Target) *session {
	seed := uint64(0)
	for range 4 { // rapid prefers small numbers, so that one draw would repeat markets
		seed = seed*1_000_003 + rapid.Uint64().Draw(t, "market")
	}
	m := newMarket(seed, rapid.IntRange(3, 7).Draw(t, "subjects"), pick(t, "trading days", []int{30, 30, 30, 30, 30, 60, 60, 300}))
	s := &session{model: oracle.New(), target: target, world: &World{Keys: m.keys}}
	for _, w := range m.setup(pick(t, "idle subjects", []int{0, 0, 0, 0, 700})) {
		s.write(w)
	}
	for range rapid.IntRange(1, 4).Draw(t, "rounds") {
		for range 8 {
			s.ask(m.query())
		}
		s.ask(m.plainScreen("px"))
		s.ask(m.plainScreen("macro"))
		kept := m.screen()
		if !m.oneIn(4) {
			kept.At, kept.KnownAt = protocol.Instant{}, protocol.Instant{}
		}
		s.asked = append(s.asked, m.ranking(kept), kept, withOtherConstants(kept))
		for write := range 3 {
			if write > 0 {
				s.write(m.change())
			}
			for _, q := range s.asked[max(len(s.asked)-5, 0):] {
				s.ask(q)
			}
		}
	}
	return s
}

// marketPhrases are expressions in which {X} stands for one of the phrases under X. The first two
// of each list end the recursion.
var marketPhrases = map[string][]string{
	// Numbers whose clock is daily, quarterly and monthly.
	"D": {"px.close", "px.volume", "px.close", "funds.net", "px.close * 2.5", "(px.close / ago(px.close, 1d) - 1)", "({D} + {Q})", "({Q} - {D})", "({D} - {M})",
		"(funds.net + {D})", "px.close / ttm(finance.eps)", "coalesce({D}, 2.5)", "if({d}, {D}, missing)", "px.close within 3d", "(px.close * balance.assets within 100d)",
		"ago({D}, {back})", "ago({D}, {back})", "yoy({D})", "qoq({D})", "cagr(px.close, 2m)", "fy({D})", "of({key}, {D})", "({D} - of({key}, {D}))",
		"{fold}({D}, {days})", "{fold}({D}, {days})", "{fold}({D}, {days})", "{fold}({D}, {months})", "{fold}({D}, {months})", "{smooth}({D}, {short})",
		"{pair}({D}, {D}, {days})", "{pair}({D}, {Q}, {months})", "quantile({D}, {p}, {days})", "count({d}, {days})", "count({d}, {months})", "streak({d}, {step})",
		"{stat}({D}, {days})", "{stat}({D}, {days})", "{stat}({D}, {months})", "{rare}", "{rare}", "{rare}"},
	"rare": {"change({D}, {back})", "eom({D}, 1m)", "eom({D}, 1q)", "cumsum({D})", "since({d}, {days})", "since({d}, {months})", "clip({D}, 0.55, {D})",
		"smooth({D}, 2.5 / px.volume, {days})", "smooth({D}, if({d}, 0.55, missing), {months})", "argmax({D}, {days}, ties = first)",
		"argmin({D}, {months}, ties = first)", "score(last({d}, {days}))", "{E}", "{E}"},
	// Numbers of the table of events.
	"E": {"div.amount", "sum(div.amount, 1q)", "{fold}(div.amount, {months})", "count(div.amount > 2.5, 1y)", "ago(div.amount, 1d)",
		"sum(div.amount, 2d, 1)", "div.amount within 30d", "sum(div.amount + {Q}, 6m)", "{fold}(div.amount, {days})",
		"last(if(div.amount > 2.5, div.amount, missing), {days})", "ago(div.amount, 30d)",
		"change(div.amount, {back})", "{smooth}(div.amount, {short})", "streak(div.amount > 0.55, 9d)"},
	"Q": {"{bare}", "balance.assets", "{bare}", "balance.book", "{trail}({flow})", "{trail}({flow})", "{trail}({flow})", "({Q} + {Q})", "({Q} / balance.assets)",
		"ttm(finance.revenue within 120d)", "yoy(finance.revenue within 1q)", "ago({Q}, 1q)", "ago({Q}, 1y)", "yoy({Q})", "qoq({Q})", "cagr({Q}, 2y)", "fy({Q})", "fy({Q})",
		"of({key}, {Q})", "{fold}({Q}, {quarters})", "{fold}({Q}, {quarters})", "{smooth}({Q}, 2q)", "{pair}({Q}, {Q}, {quarters})", "quantile({Q}, {p}, {quarters})",
		"count({Q} > 2.5, {quarters})", "streak({Q} > 0.55, 1q)", "streak({Q} > 0.55, 1y)",
		"{stat}({Q}, {quarters})", "change({Q}, 1q)", "cumsum({Q})", "score(cross({Q}, {Q}, 1q))", "{quarterly}", "{quarterly}", "{quarterly}"},
	// Flows that stand for their single quarters.
	"quarterly": {"{fold}({flow}, {quarters})", "qoq({flow})", "cumsum({flow})", "sum({flow}, last 1y)", "count({flow} > 0.55, last 400d)", "change({flow}, 2q)",
		"sum(yoy({flow}) + ago({flow}, 1y), 2q, 1)", "qoq(fy({flow}))", "mean({flow} / {flow}, 3q, 1)", `qoq(of("us:A", {flow}))`},
	"M": {"macro.rate", "macro.rate * 2.5", "({M} + {Q})", "ago({M}, 1m)", "yoy({M})", "fy({M})", "{fold}({M}, 4m, 2)", "{fold}({M}, 1y, 3, every = 2m)", "{smooth}({M}, 2m)",
		"{pair}({M}, {Q}, 6m, 3)", "streak({M} > 0.55, 1m)", "of({key}, {M})", "eom({M}, 2m)", "cumsum({M})"},
	"d": {"px.volume > 2.5", "px.close >= ago(px.close, 1d)", "{D} > 2.5", "{D} is not missing", "px.close > mean(px.close, 8d)",
		"cross({D}, 2.5)"},

	"fold":   {"mean", "sum", "min", "max", "stdev", "median", "slope", "pct", "drawdown", "argmax", "argmin"},
	"stat":   {"wma", "trend", "rsquare", "midpct", "avedev", "stdevp", "last", "product"},
	"smooth": {"ema", "rma"}, "pair": {"corr", "cov", "beta"}, "trail": {"sq", "ttm"},
	"flow":     {"finance.revenue", "finance.cash", "finance.eps", "balance.paid"},
	"bare":     {"sq(finance.revenue)", "sq(finance.eps)", "finance.revenue", "finance.eps", "finance.revenue", "finance.cash"},
	"back":     {"1d", "2d", "5d", "30d", "1m", "2m", "1q", "1y", "1w", "3w"},
	"step":     {"1d", "1d", "2d", "1m"},
	"days":     {"3d", "5d", "1d", "12d", "12d, 4", "20d, 1", "40d, 10", "12d, every = 3d", "20d, 2, every = 5d"},
	"months":   {"1m", "1q", "1y", "2m, 5", "1y, 1", "4m, every = 1m", "1y, 2, every = 1q", "last 1m", "last 6d", "last 20d, 3", "2w", "last 2w"},
	"short":    {"3d", "5d", "1d", "2d", "6d, 2", "6d, every = 2d", "2m, every = 1m", "4w, every = 1w"},
	"quarters": {"3q", "4q, 2", "2y", "8q, 3", "2y, 4, every = 1q", "8q, 1, every = 1y", "last 400d"},
	"p":        {"30%", "50%", "0%", "100%", "87.5%"},
	"key":      {`"us:A"`, `"us:B"`, `"us:A"`, `tag("peer")`, `tag("peer")`, "{computed}"},
	"computed": {"subject", `if(px.volume > 2.5, "us:A", "us:C")`, `if(balance.assets > 2.5, tag("peer"), missing)`, `of(tag("peer"), tag("peer"))`,
		`coalesce(ago(if(px.volume > 2.5, subject, missing), 1d), "us:B")`, `if(tag("peer") has "us:A", "us:B", lower(name))`},
	"by":    {"", "", `, by = tag("industry")`, ", by = {group}"},
	"group": {"{d}", "ntile({S}, 2)", "report_date", "report_type", "topic", `if({d}, "up", name)`},

	// Numbers of one subject, numbers of any kind, and conditions.
	"S": {"{D}", "{Q}", "{D}", "{D}", "{D}", "{Q}", "{M}", "{E}", "days(report_date, at)", "days(ago(report_date, 1y), at)", "score({d}, {Q} > 2.5)", "{odd}",
		"px.close within 60d"},
	"N": {"{S}", "{S}", "{S}", "{S}", "{S}", "{U}", "{S}", "{S}", "{S}", "{U}", "{W}"},
	// Functions of the universe inside functions over time.
	"W": {"ago({U}, 1y)", "ago(rank({D}{by}), {back})", "{fold}(pct({D}{by}), {short})", "corr(pct(px.close), midpct(px.volume{by}), 5d, 3)",
		"change(demean({D}{by}), 1d)", "mean(rank({Q}{by}), 3q, 1)", "yoy(sum({M}))", "rank(max(rank(sum(pct(px.volume), 2d)), 3d, 1))",
		"mean(px.close + ago(rank({Q}), 1q), 3d, 1)", "sum(count() + funds.net, last 6d)", "streak(rank(ttm(finance.eps)) > 1, 1q)", "eom(rank({D}), 1m)",
		"cumsum(rank(balance.assets))", "fy(median({Q}))", "sum(rank({M}), 4m, 1)", "sum(rank(sum(pct({Q}), 2q, 1)), 2y, 1)",
		"rank(corr(px.close, px.volume, 2d))"},
	"U": {"rank({S}{by})", "pct({S}{by})", "zscore({S}{by})", "ntile({S}, 3{by})", "winsorize({S}, 20%{by})", "residual({S}, {S}{by})", "{G}", "{G}",
		"midpct({S}{by})", "demean({S}{by})", "mad({S}{by})", "count(by = {group})"},
	"G": {"count({S})", "median({S})", "quantile({S}, {p})", "corr({S}, {S})", "mean({S}, weight = {S})", "sum({S})", "stdev({S})", "stdevp({S})"},
	"C": {"{S} is not missing", "{N} > 0.55", "not ({N} > 2.55)", "({N} > 0.55 or {N} is missing)", `lower(name) != "company us:b"`},
	// Numbers that read the future, which only output columns may.
	"A": {"ahead({D}, {back})", "ahead({D}, {back})", "ahead({D}, {back}) / px.close", "ahead({Q}, 1q)", "ahead({Q}, 1q)", "ahead({Q}, 1y)", "ahead({M}, 1m)",
		"ahead({Q}, 1m)", "ago(ahead({D}, {back}), 2d)", "mean(ahead({D}, 2d), 5d, 1)", "ahead(ahead({D}, 1d), {back})", "sum(ahead({Q}, 1q), 3q, 1)",
		"of({key}, ahead({D}, {back}))", "(px.close + ago(ahead({Q}, 1q) + px.close, 5d))", "rank(ahead({D}, 2d))", "days(report_date, ahead(report_date, 1q))",
		"ahead(div.amount, {back})", "ahead(rank({D}), 2d)", "ahead(pct({Q}), 1q)"},
	// Spans that suit some tables and are errors in others.
	"odd": {"ago(year, 1q)", "ago(finance.revenue, 1m)", "mean(finance.eps, 4m, 1)", "mean(year, 3d)", "ago(finance.revenue, 2d)", "ema(px.close, 1m)",
		"cagr(px.close, 5d)", "mean(px.close, 5d, every = 2d)", "mean(px.close, 1y, every = 5d)", "max(px.close, 3d, 4)", `of("nobody", px.close)`, "ttm(px.volume)",
		"of({key}, rank(px.close))", "ema(px.close, last 5d)", "ago(px.close, last 1m)", "log(px.close)", "px.nothing",
		"eom(px.close, 5d)", "eom({Q}, 1q)", "score(cross(finance.eps, 1))", "second", "of(period, px.close)", "of(year, px.close)",
		"sum({flow}, 1y)", "mean(px.close, 5d, every = 5d)", "(finance.cash / ago(finance.cash, 1q))", "mean(px.close / {flow}, 5d)"},
}

var placeholder = regexp.MustCompile(`\{\w+\}`)

// expand replaces the placeholders of a phrase, nesting functions at most so deep.
func (m *market) expand(phrase string, depth int) string {
	return placeholder.ReplaceAllStringFunc(phrase, func(found string) string {
		name, inner := found[1:len(found)-1], depth
		choices := marketPhrases[name]
		switch {
		case name == "bare" && !m.bare:
			choices = choices[:2]
		case name == "odd" && !m.oneIn(3):
			choices = choices[:3]
		case !strings.Contains("DQMd", name):
		case depth == 0:
			choices = choices[:2]
		default:
			inner = m.rnd.IntN(depth)
		}
		return m.expand(among(m, choices...), inner)
	})
}

// expression returns an expression for a screen of a table, whose name it mostly leaves out.
func (m *market) expression(phrase, table string) string {
	m.bare = m.oneIn(4)
	text := m.expand(phrase, among(m, 1, 2, 3, 3))
	if m.oneIn(5) {
		return text
	}
	return strings.ReplaceAll(text, table+".", "")
}

// moment returns the start or the end of a day or a time of day, mostly a recent one, or no time.
func (m *market) moment() protocol.Instant {
	if m.oneIn(3) {
		return protocol.Instant{}
	}
	return protocol.At(m.last - m.rnd.Int64N(among[int64](m, 5, 40, 40, 400))*oneDay + among(m, 0, oneDay-1, oneDay-1, among(m, timesOfDay...)))
}

func (m *market) screen() *protocol.Screen {
	q := &protocol.Screen{Table: among(m, "px", "px", "px", "finance", "finance", "balance", "funds", "macro", among(m, "px", "div")), At: m.moment()}
	q.KnownAt = among(m, protocol.Instant{}, protocol.Instant{}, q.At, protocol.At(protocol.MaxTime), m.moment())
	q.Columns = []protocol.ScreenColumn{{As: "first", Of: m.expression("{N}", q.Table)},
		{As: "second", Of: m.expression(among(m, "{N}", "{N}", "{N}", "{N}", "{N}", "first - {S}", "yoy(first)"), q.Table)}}
	if m.oneIn(4) {
		q.Columns[m.rnd.IntN(2)].Of = m.expression("{A}", q.Table)
	}
	if m.oneIn(3) {
		q.Where = m.expression(among(m, "{C}", "{C}", "first > 0.55"), q.Table)
	}
	if m.oneIn(5) {
		q.Sort = []protocol.ScreenKey{{Of: m.expression(among(m, "{S}", "first"), q.Table)}}
	}
	if m.oneIn(6) {
		q.Among = m.expression(among(m, "{C}", "rank(px.close) <= 3", "first is not missing"), q.Table)
	}
	if m.oneIn(8) && (q.At.Given || m.oneIn(4)) {
		q.Fresh = among(m, "0d", "3d", "100d", "2m", "1q", "1y", "soon")
	} else if m.oneIn(5) {
		q.Fresh = protocol.FreshNone
	}
	if m.oneIn(8) {
		q.ReportTypes = among(m, []string{"annual", "close", "month"}, []string{"quarter", "annual", "close", "late"}, []string{"parent", "auction"})
		if q.Table == "finance" && m.oneIn(2) {
			q.ReportTypes = []string{"annual"}
		}
	}
	if m.oneIn(8) {
		q.Subjects = m.keys[1:]
	}
	return q
}

// plainScreen returns a screen that shows which report of each table is current, and how far back
// the prices reach. In a random expression, another missing value often hides these.
func (m *market) plainScreen(table string) *protocol.Screen {
	q := &protocol.Screen{Table: table, At: m.moment(), KnownAt: among(m, protocol.Instant{}, protocol.Instant{}, protocol.At(protocol.MaxTime))}
	for i, of := range []string{"balance.assets", "macro.rate", "fy(finance.eps)", "count(px.volume > 2.5, 40d, 1)"} {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: "column_" + strconv.Itoa(i), Of: of})
	}
	return q
}

// query returns a screen, or one of the queries that are built on screens.
func (m *market) query() Query {
	q := m.screen()
	q.Notices = len(q.Columns[0].Of)%2 == 1 // they change the program of the condition
	switch m.rnd.IntN(12) {
	case 0, 1:
		return &protocol.Explain{Screen: *q, Subject: among(m, m.keys...)}
	case 2:
		q.At, q.KnownAt = protocol.Instant{}, protocol.Instant{}
		end := m.last + oneDay - 1
		b := &protocol.Backtest{Screen: *q, Dates: []int64{end - 31*oneDay, end - oneDay, end}}
		if b.Known = among(m, protocol.KnownAtDate, protocol.KnownAtDate, protocol.KnownUnsaid, protocol.KnownLatest); b.Known == protocol.KnownAtDate {
			b.Lag = among(m, 0, -1, 30)
		}
		return b
	case 3:
		q.Sort, q.Columns = nil, []protocol.ScreenColumn{{As: "first", Of: m.expression("{G}", q.Table)}, {As: "second", Of: "first / count()"}}
		return &protocol.Groups{Screen: *q, By: m.expression(among(m, `tag("industry")`, `tag("industry")`, "ntile({S}, 3)", "ntile({S}, 12)", "{d}",
			"report_date", "topic", "round(px.close)", "ahead(year, 1y)"), q.Table)}
	case 4:
		view := protocol.View{Table: "px", IDs: []string{"close"}, KnownAt: q.KnownAt}
		return &protocol.Snapshot{View: view, Subjects: m.keys, Timestamp: q.At, Where: m.expression("{C}", "px")}
	case 5:
		q.Only = m.keys[len(m.keys)/2:]
	case 6:
		return m.ranking(q)
	}
	return q
}

// withOtherConstants returns a screen of the same shape.
func withOtherConstants(q *protocol.Screen) *protocol.Screen {
	other, replacer := *q, strings.NewReplacer("2.5", "4.5", "0.55", "1.55", `"us:A"`, `"us:C"`)
	other.Where, other.Among, other.Columns = replacer.Replace(q.Where), replacer.Replace(q.Among), slices.Clone(q.Columns)
	for i := range other.Columns {
		other.Columns[i].Of = replacer.Replace(q.Columns[i].Of)
	}
	return &other
}
