package oracletest

import (
	"io"
	"strings"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// RunScreens is Run for screens alone: subjects with quarters of two tables, writes of every kind,
// and many screens in between. It returns the first difference, or "".
func RunScreens(t *rapid.T, target Target) string {
	s := session{model: oracle.New(), target: target, world: RandomWorld().Draw(t, "world")}
	s.world.Deep = min(s.world.Deep, 40) // a plain scan of long histories takes long
	for _, w := range append(s.world.Setup(), measured(t), s.world.quarters("finance", 0), s.world.quarters("macro", 3)) {
		s.write(w)
	}
	_, analyst := target.(Analyst)
	if analyst {
		s.write(s.world.moves())
	}
	for range rapid.IntRange(1, 5).Draw(t, "rounds") {
		for range 12 {
			q := s.world.screen(t)
			q.Notices = rapid.Bool().Draw(t, "notices")
			s.ask(q)
		}
		if analyst {
			for range 4 {
				s.ask(s.world.analysis(t))
			}
		}
		s.write(s.world.RandomWrite(t))
	}
	return s.failure
}

// CheckScreens is the body of a rapid.Check of RunScreens.
func CheckScreens(t *rapid.T, open func() Target) {
	target := open()
	closeAfter(t, target)
	if failure := RunScreens(t, target); failure != "" {
		t.Fatal(failure)
	}
}

// ExamplesOfScreens runs RunScreens on so many targets, with the same histories each time. It
// returns the first difference, or "".
func ExamplesOfScreens(histories int, open func() Target) string {
	run := rapid.Custom(func(t *rapid.T) string {
		target := open()
		failure := RunScreens(t, target)
		if c, ok := target.(io.Closer); ok {
			if err := c.Close(); err != nil {
				return err.Error()
			}
		}
		return failure
	})
	for seed := range histories {
		if failure := run.Example(seed); failure != "" {
			return failure
		}
	}
	return ""
}

// measured says what the indicators measure and how the periods of the tables lie.
func measured(t *rapid.T) *protocol.Write {
	finance, macro := finance(), macro()
	finance.Series = pick(t, "series", []string{"0408:3m, annual:12m", "", "annual:3m, 0408:12m"})
	macro.Cadence = pick(t, "cadence", []protocol.Cadence{0, 0, protocol.CadenceMonth})
	for i, kind := range []protocol.Measure{protocol.MeasureYTD, protocol.MeasureFlow, protocol.MeasureStock, protocol.MeasureFlow} {
		finance.Indicators[i].Kind = kind
	}
	macro.Indicators[0].Kind, macro.Indicators[1].Kind = protocol.MeasureFlow, protocol.MeasureYTD
	return &protocol.Write{Time: 5, Tables: &protocol.PutTables{Tables: []protocol.Table{finance, macro}}}
}

// quarterEnds are ten ends of quarters, newest first.
var quarterEnds = []string{"2023-12-31", "2023-09-30", "2023-06-30", "2023-03-31", "2022-12-31", "2022-09-30", "2022-06-30", "2022-03-31", "2021-12-31",
	"2021-09-30"}

// quarters writes reports of most quarters for every key; some lie days off the end, too far off,
// or are declared later and restated.
func (w *World) quarters(table string, seed int) *protocol.Write {
	p := &protocol.Put{Table: table}
	for i, key := range w.Keys {
		for q, end := range quarterEnds {
			n := seed + i*31 + q*7
			if n%9 == 4 {
				continue
			}
			r := protocol.Report{Subject: key, ReportDate: day(end) - int64([]int{0, 0, 0, 1, 28, 29, 0}[n%7])*protocol.SecondsPerDay,
				Values: []float64{float64(n%11 - 3), values[n%len(values)], float64(n % 5)}}
			if n%4 == 1 {
				r.Type = "annual"
			}
			if n%3 == 0 {
				r.DeclareDate = protocol.At(r.ReportDate + int64(n%4)*40*protocol.SecondsPerDay)
			}
			p.Reports = append(p.Reports, r)
			if n%6 == 0 {
				r.DeclareDate, r.Values = protocol.At(r.ReportDate+200*protocol.SecondsPerDay), []float64{float64(n%13 - 2), 7}
				p.Reports = append(p.Reports, r)
			}
		}
	}
	return &protocol.Write{Time: 5, Put: p}
}

// screenPhrases are expressions of each type: N numbers, T texts, C conditions. In them I stands
// for an indicator of the question's table, O for one of another table, F for a flow of either, and
// N, T and C for expressions again. U are numbers that depend on the whole universe. The language
// itself is judged in internal/query/expr; these are about where values come from.
var screenPhrases = map[byte][]string{
	'N': {"I", "I", "I / I", "(I - I)", "abs(I)", "coalesce(I, 0)", "if(C, I, 1)", "year", "O", "O within 400d", "O within 2q", "ago(I, 1q)", "ago(I, 1y)",
		"yoy(I)", "qoq(I)", "ago(O, 1q)", "ago(O within 1y, 2q)", "max(I, 4q, 1)", "min(I, 2q)", "median(I, 3q, 1)", "sum(sign(I), 5q, 2)", "mean(sign(I), 2y)",
		"cagr(year, 1y)", "ago(year, 1y)", "sq(F)", "ttm(F)",
		"yoy(sq(F))", "ttm(F) / F", "U", "yoy(O)", "fy(I)", "streak(I > 0, 1q)", "argmax(O, 4q, 1)", "score(C, C)", "days(report_date, at)"},
	'U': {"rank(I)", `rank(I, asc, by = tag("concept"))`, "pct(I)", "count()", "count(I, by = category)", "sum(sign(I))", "max(I, by = status)",
		`median(O, by = tag("industry"))`, "rank(yoy(I))", "zscore(year)"},
	'T': {"subject", "name", "category", "status", "report_type", "period", `"fin"`, "ago(report_type, 1q)"},
	'C': {"N > 0", "N <= N", "N > 1", "not (N > 0)", "N is missing", "N is not missing", "T = T", `name starts_with "3"`, `report_type = "0408"`,
		`tag("concept") has "fin"`, `tag("concept") contains "fin"`, `topic contains "stock"`, `report_date >= date("2023-03-31")`, "declare_date is missing",
		"listing_date is missing", "(C and C)", "(C or C)", "not (C)", "ago(I > 0, 1q)", `category in ("stock", "fund")`},
	'S': {`tag("concept")`, `tag("industry")`, "topic"},
	'D': {"report_date", "declare_date", "listing_date", "ago(report_date, 1q)"},
}

// expression draws an expression of a type.
func (w *World) expression(t *rapid.T, typ byte, table string, depth int) string {
	choices := screenPhrases[typ]
	if depth == 0 {
		choices = choices[:1]
		if typ == 'C' {
			choices = []string{"I > 0"}
		}
	}
	phrase := pick(t, string(typ), choices)
	if phrase == "U" && w.Crowd > 200 {
		phrase = "I" // the oracle looks at all subjects for each
	}
	return w.fill(t, phrase, table, depth)
}

// fill puts names and expressions in the places of the letters of a phrase.
func (w *World) fill(t *rapid.T, phrase, table string, depth int) string {
	own, other := []string{"operating_income", "net_profit", "`1001`", "assets", "净利润"}, []string{"macro.gdp", "macro.`2`", "`2`.cpi"}
	if isMacro(table) {
		own, other = []string{"gdp", "cpi", "`1001`"}, []string{"finance.operating_income", "finance.`1002`", "`1`.净利润"}
	}
	flows := []string{own[0], own[1], other[0], other[1]}
	var b strings.Builder
	for i, c := range phrase {
		letter := func(at int) bool {
			return at >= 0 && at < len(phrase) && (phrase[at] >= 'a' && phrase[at] <= 'z' || phrase[at] == '_')
		}
		switch alone := !letter(i-1) && !letter(i+1); {
		case alone && c == 'I':
			b.WriteString(pick(t, "indicator", own))
		case alone && c == 'F':
			b.WriteString(pick(t, "flow", flows))
		case alone && c == 'O':
			b.WriteString(pick(t, "other", other))
		case alone && screenPhrases[byte(c)] != nil && c < 'a':
			b.WriteString(w.expression(t, byte(c), table, max(depth-1, 0)))
		default:
			b.WriteRune(c)
		}
	}
	return b.String()
}

// screen draws a screen. Few are refused.
func (w *World) screen(t *rapid.T) *protocol.Screen {
	q := &protocol.Screen{Table: w.tableRef(t), At: moment(t, "at"), KnownAt: moment(t, "known at"), Offset: offset(t), Limit: limit(t, protocol.MaxLimit)}
	if !rarely(t, "everything") {
		q.Where = w.expression(t, 'C', q.Table, 2)
	}
	switch rapid.IntRange(0, 5).Draw(t, "universe") {
	case 0, 1:
		q.Topic = topic(t)
	case 2:
		q.Subjects = w.asked(t)
	case 3:
		q.Selection = w.selection(t)
	}
	for _, as := range []string{"first", "次"}[:rapid.IntRange(0, 2).Draw(t, "columns")] {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: as, Of: w.expression(t, pick(t, "type", []byte("NNNTCSD")), q.Table, 2)})
	}
	for _, name := range []string{"report_date", "name", "1001", `tag("concept")`, "year"}[:rapid.IntRange(0, 5).Draw(t, "names")] {
		q.Columns = append(q.Columns, protocol.ScreenColumn{Of: name})
	}
	for range rapid.IntRange(0, 2).Draw(t, "keys") {
		key := protocol.ScreenKey{Of: w.expression(t, pick(t, "type", []byte("NNTD")), q.Table, 1), Order: pick(t, "order", []protocol.Order{0, 1})}
		q.Sort = append(q.Sort, key)
	}
	if sometimes(t, "top per") {
		q.TopPer = protocol.TopPer{By: pick(t, "by", []string{`tag("concept")`, `tag("industry")`, "category", "status"}), Limit: pick(t, "of each", []int{1, 2, 100})}
	}
	if sometimes(t, "options") {
		q.Among = pick(t, "among", []string{"", w.expression(t, 'C', q.Table, 1)})
		q.Fresh = pick(t, "fresh", []string{"", "100d", "2q", "100y"})
		q.ReportTypes = pick(t, "report types", [][]string{nil, {"annual"}, {"0408", "年报"}})
	}
	if q.Fresh == "" && sometimes(t, "all subjects") {
		q.Fresh = protocol.FreshNone
	}
	if !q.KnownAt.Given && sometimes(t, "hindsight") {
		q.KnownAt = protocol.At(protocol.MaxTime)
	}
	if rarely(t, "odd screen") {
		w.spoil(t, q)
	}
	return q
}

// spoil makes a screen one that is refused.
func (w *World) spoil(t *rapid.T, q *protocol.Screen) {
	switch rapid.IntRange(0, 5).Draw(t, "what is odd") {
	case 0:
		q.Where = pick(t, "where", []string{"no_such > 1", "1 >", "macro.no_such > 1", "nowhere.gdp > 1", `tag("mood") has "x"`})
	case 1:
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: "year", Of: "1"})
	case 2:
		q.Columns = append(q.Columns, protocol.ScreenColumn{Of: "no_such"})
	case 3:
		q.Sort = append(q.Sort, protocol.ScreenKey{Of: "year", Order: 2})
	case 4:
		q.TopPer = pick(t, "top", []protocol.TopPer{{Limit: 1}, {By: "name", Limit: 1}, {By: "category", Limit: -1}, {By: "category"}})
	default:
		q.Topic, q.Subjects = topics[0], []string{"a"}
	}
}
