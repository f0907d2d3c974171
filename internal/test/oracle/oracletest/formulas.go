package oracletest

import (
	"cmp"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// marketFormula is a formula of a market, and the same without formulas, as the model is asked.
type marketFormula struct {
	table, id, text, topic string
	spelled                string // "" = text
	fresh                  string
}

const spelledPE = "(px.close / ttm(finance.eps))"

var marketFormulas = []marketFormula{
	{table: "finance", id: "pe", text: "px.close / ttm(eps)"},
	{table: "finance", id: "same", text: "cash"},
	{table: "finance", id: "growth", text: "yoy(revenue) + balance.assets"},
	{table: "finance", id: "cheap", text: "pe < 12.55", spelled: "score(" + spelledPE + " < 12.55)"},
	{table: "finance", id: "age", text: "days(report_date, at) + coalesce(px.volume within 5d, 0)"},
	{table: "finance", id: "tagged", text: `if(topic has "half", year, -1)`},
	{table: "finance", id: "place", text: "rank(px.close * sq(revenue))"},
	{table: "finance", id: "half_place", text: `pct(fy(same), by = tag("industry"))`, topic: "half", spelled: `pct(fy(cash), by = tag("industry"))`},
	{table: "finance", id: "doubled", text: "2 * place + same", spelled: "2 * rank(px.close * sq(revenue)) + cash"},
	{table: "px", id: "same", text: "volume"},
	{table: "px", id: "daily_pe", text: "close / ttm(finance.eps)"},
	{table: "px", id: "size", text: "rank(close * sq(finance.revenue))"},
	{table: "px", id: "traded", text: "rank(close) + count()", fresh: "3d"},
	{table: "px", id: "lately", text: "sum(rank(funds.net), 3d, 1)", topic: "half", fresh: "0d"},
	{table: "finance", id: "filed", text: "count() + sum(rank(balance.assets), 3q, 1)", fresh: "2m"},
	{table: "px", id: "everyone", text: "rank(close) + count()", fresh: protocol.FreshNone},
	{table: "px", id: "paid", text: "sum(div.amount, 1q) + coalesce(div.amount, 0)"},
	{table: "macro", id: "same", text: "rate"},
	{table: "macro", id: "real", text: "rate - ttm(finance.eps) + px.close"},
	{table: "px", id: "inflow", text: "sum(funds.net, last 9d)"},
	{table: "px", id: "trend", text: "close / mean(close, 5d)"},
	{table: "px", id: "above", text: "mean(close, 4d) - ttm(finance.eps)"},
	{table: "px", id: "spread", text: "sum(demean(close), 2d, 1)"},
	{table: "finance", id: "earned", text: "ttm(eps) + px.close"},
	{table: "px", id: "relative", text: `close - of("us:A", close)`},
	{table: "px", id: "converted", text: `close * of(tag("peer"), funds.net)`},
	{table: "px", id: "excess", text: `sum(close - of(if(volume > 2.5, tag("peer"), missing), close), 3d, 1)`},
	{table: "px", id: "earlier_pe", text: "ago(finance.pe, 2d)", spelled: "ago(" + spelledPE + ", 2d)"},
	{table: "px", id: "recent_cash", text: "sign(finance.same within 90d)", spelled: "sign(finance.cash within 90d)"},
}

var universeCall = regexp.MustCompile(`\b(rank|pct|demean|count)\(`)

// screenFresh returns the option fresh of the screen that has the formula's values. A formula
// without a function of the universe leaves out no subject.
func (m *marketFormula) screenFresh() string {
	if !universeCall.MatchString(cmp.Or(m.spelled, m.text)) {
		return protocol.FreshNone
	}
	return m.fresh
}

// storedAs names the indicator that the formula "same" repeats in each table.
var storedAs = map[string]string{"finance": "cash", "px": "volume", "macro": "rate"}

// sessionWithFormulas checks queries with formulas against the model's screens.
type sessionWithFormulas struct {
	*session
	*market
	formulas []marketFormula
}

// formulaQuery is a query of one formula, which is its first ID and its field.
type formulaQuery struct {
	marketFormula
	query protocol.Query
}

// RunFormulas compares rankings, rows and screens with formulas with the model's screens of their
// text, over the market of a seed. Rankings are repeated between writes, so that caches are
// checked. It returns the first difference, or "".
func RunFormulas(seed uint64, target Target) string {
	m := newMarket(seed, 3+int(seed%5), 30)
	s := startFormulas(m, target, m.setup(among(m, 0, 0, 0, 700)), marketFormulas)
	queries := []formulaQuery{s.ranking(), s.ranking(), s.ranking(), s.ranking()}
	chart := s.adjusted()
	for range 6 {
		for _, q := range slices.Concat(queries, queries, []formulaQuery{s.ranking(), s.reports(), chart, s.adjusted()}) {
			s.check(q)
		}
		s.askAdjusted()
		if s.write(m.change()); m.oneIn(4) {
			s.write(joining(among(m, m.keys[1:]...), m.oneIn(2)))
		}
	}
	return s.failure
}

// startFormulas returns a session that has applied the setup of a market, and defined formulas.
func startFormulas(m *market, target Target, setup []*protocol.Write, formulas []marketFormula) *sessionWithFormulas {
	s := &sessionWithFormulas{&session{model: oracle.New(), target: target, world: &World{Keys: m.keys}}, m, formulas}
	for _, w := range setup {
		s.write(w)
	}
	for i, key := range m.keys {
		s.write(joining(key, i%2 == 0))
	}
	for _, f := range formulas {
		s.write(&protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: f.table,
			Formulas: []protocol.Formula{{ID: f.id, Expression: f.text, Topic: f.topic, Fresh: f.fresh}}}}}})
	}
	return s
}

// joining puts a subject into the topic "all", and into or out of "half".
func joining(key string, half bool) *protocol.Write {
	u := protocol.SubjectUpdate{Subject: protocol.Subject{Key: key, Topics: []string{"all"}}, Set: protocol.FieldTopics}
	if half {
		u.Topics = append(u.Topics, "half")
	}
	return &protocol.Write{Subjects: &protocol.PutSubjects{Subjects: []protocol.SubjectUpdate{u}}}
}

// view returns a formula, and a view with it and a stored indicator.
func (s *sessionWithFormulas) view() (marketFormula, protocol.View) {
	f := among(s.market, s.formulas...)
	v := protocol.View{Table: f.table, IDs: []string{f.id, storedAs[f.table]}}
	if s.oneIn(5) {
		v.KnownAt = s.someTime()
	}
	if f.table == "finance" && s.oneIn(8) {
		v.ReportTypes = []string{"quarter", "annual"}
	}
	return f, v
}

func (s *sessionWithFormulas) someTime() protocol.Instant {
	end := s.market.last - among[int64](s.market, -2, 1, 9, 100, 300)*oneDay - 1
	if s.oneIn(4) {
		return protocol.At(end + 1 + among(s.market, timesOfDay...))
	}
	return protocol.At(end)
}

func (s *sessionWithFormulas) ranking() formulaQuery {
	f, v := s.view()
	q := &protocol.Snapshot{View: v, Ranking: protocol.Ranking{Field: f.id, Order: protocol.Order(s.rnd.IntN(2)), Limit: 20}}
	if s.oneIn(3) {
		q.Timestamp = s.someTime()
	}
	if q.Topic = among(s.market, "all", "half", "", ""); q.Topic == "" {
		q.Subjects = s.keys[s.rnd.IntN(2):]
	}
	return formulaQuery{f, q}
}

func (s *sessionWithFormulas) reports() formulaQuery {
	f, v := s.view()
	v.IDs = append(v.IDs, "same")
	span := protocol.Range{From: protocol.At(s.market.last - 6*oneDay)}
	if f.table != "px" {
		span.From.Seconds -= 250 * oneDay
	}
	if s.oneIn(3) {
		return formulaQuery{f, &protocol.SelectPeriod{View: v, Selection: protocol.Selection{Topic: "all", Kind: "industry"}, Range: span,
			Ranking: protocol.Ranking{Field: f.id, Limit: 20}}}
	}
	if s.oneIn(2) {
		v.With = protocol.WithSuperseded
	}
	if s.oneIn(2) {
		return formulaQuery{f, &protocol.Recent{View: v, Subjects: s.keys[1:3], Limit: 4}}
	}
	return formulaQuery{f, &protocol.Period{View: v, Subjects: s.keys[:2], Range: span}}
}

// adjusted returns an adjusted history. Its rows may lie well before its last day.
func (s *sessionWithFormulas) adjusted() formulaQuery {
	f, v := s.view()
	v.IDs = append(v.IDs, "same")
	end, days := s.market.last-s.rnd.Int64N(20)*oneDay, int64(6)
	if f.table != "px" {
		days = 250
	} else if s.oneIn(2) {
		return formulaQuery{f, &protocol.Recent{View: v, Subjects: s.keys[1:3], Periods: []int64{end - 9*oneDay, end, s.market.last}, Adjusted: true}}
	}
	span := protocol.Range{From: protocol.At(end - days*oneDay), To: protocol.At(end)}
	return formulaQuery{f, &protocol.Period{View: v, Subjects: s.keys[:2], Range: span, Adjusted: true}}
}

// askAdjusted compares whole adjusted histories of stored values with the model.
func (s *sessionWithFormulas) askAdjusted() {
	f, v := s.view()
	v.IDs[0], v.With = map[string]string{"finance": "eps", "px": "close", "macro": "rate"}[f.table], among(s.market, 0, protocol.WithSuperseded)
	s.ask(&protocol.Period{View: v, Subjects: s.keys, Range: protocol.Range{To: among(s.market, protocol.Instant{}, s.someTime())}, Adjusted: true})
}

// check compares one query with the model, unless the session has failed.
func (s *sessionWithFormulas) check(q formulaQuery) {
	if s.failure != "" {
		return
	}
	var got protocol.Result
	err := s.target.Query(q.query, &got)
	if ranking, ok := q.query.(*protocol.Snapshot); err == nil && ok {
		err = s.checkRanking(q.marketFormula, ranking, &got)
	} else if err == nil {
		err = s.checkRows(q, &got)
	}
	if err != nil {
		s.fail(fmt.Sprintf("the query\n  %s\nof %s = %s: %v", Describe(q.query), q.id, q.text, err))
	}
}

func (s *sessionWithFormulas) checkRanking(f marketFormula, q *protocol.Snapshot, got *protocol.Result) error {
	stored, members := *q, protocol.Result{}
	stored.IDs, stored.Field = q.IDs[1:], protocol.SubjectKeyField
	if err := s.model.Query(&stored, &members); err != nil {
		return err
	}
	if len(got.Subjects) != len(members.Subjects) {
		return fmt.Errorf("%d rows, want %d", len(got.Subjects), len(members.Subjects))
	}
	equals := s.expected(f, q, q.Timestamp, oracle.OfRanking, nil)
	for i, of := range got.Subjects {
		member := slices.IndexFunc(members.Subjects, func(m *protocol.Subject) bool { return m.Key == of.Key })
		if member < 0 || !sameBits(got.Column(1)[i], members.Column(0)[member]) {
			return fmt.Errorf("row %d, %s, is no member or has another stored value", i, of.Key)
		}
		if err := equals(of.Key, got.Column(0)[i]); err != nil {
			return err
		}
	}
	return cmp.Or(inOrder(got, 0, len(got.Subjects), q.Order), s.checkScreen(f, q))
}

// checkScreen compares the formula in the target's screen that corresponds to a ranking.
func (s *sessionWithFormulas) checkScreen(f marketFormula, q *protocol.Snapshot) error {
	var got protocol.ScreenResult
	screen := &protocol.Screen{Table: f.table, Topic: q.Topic, Subjects: q.Subjects, At: q.Timestamp, KnownAt: q.KnownAt, ReportTypes: q.ReportTypes,
		Fresh: protocol.FreshNone, Sort: []protocol.ScreenKey{{Of: f.id, Order: q.Order}}, Columns: []protocol.ScreenColumn{{Of: f.id}}, Limit: q.Limit}
	// Unlike a ranking, a screen sorts by a value that depends on a span only if it tests the
	// period.
	if f.id == "same" || f.id == "doubled" || f.id == "total" {
		screen.Where = "period is missing or period is not missing"
	}
	if err := s.target.Screen(screen, &got); err != nil {
		return fmt.Errorf("its screen: %w", err)
	}
	stored := *screen
	stored.Sort, stored.Columns = nil, nil
	var members protocol.ScreenResult
	if err := s.model.Screen(&stored, &members); err != nil || len(members.Rows) != len(got.Rows) {
		return fmt.Errorf("its screen has %d rows, want %d: %w", len(got.Rows), len(members.Rows), err)
	}
	equals, ranked := s.expected(f, q, q.Timestamp, oracle.OfScreen, nil), protocol.Result{IDs: []string{f.id}, Values: got.Columns[0].Numbers}
	for i, row := range got.Rows {
		if err := equals(row.Subject, got.Columns[0].Numbers[i]); err != nil {
			return fmt.Errorf("in its screen, %w", err)
		}
		ranked.Subjects = append(ranked.Subjects, &protocol.Subject{Key: row.Subject})
	}
	return inOrder(&ranked, 0, len(got.Rows), q.Order)
}

func sameBits(a, b float64) bool { return a == b || math.Float64bits(a) == math.Float64bits(b) }

// inOrder checks that some rows are sorted by their first column (rule 13).
func inOrder(r *protocol.Result, from, to int, order protocol.Order) error {
	for i, values := from+1, r.Column(0); i < to; i++ {
		a, b := values[i-1], values[i]
		c := cmp.Compare(b, a) // missing values last
		if order == protocol.Ascending && a == a && b == b {
			c = -c
		}
		if cmp.Or(c, strings.Compare(r.Subjects[i-1].Key, r.Subjects[i].Key)) >= 0 {
			return fmt.Errorf("row %d is out of order: %v", i, values[from:to])
		}
	}
	return nil
}

// replacedAtOnce reports whether a report has no declare date, and another of its date and type
// was declared no later than that date. No screen uses such a report.
func (s *sessionWithFormulas) replacedAtOnce(v *protocol.View, key string, h protocol.Head) bool {
	day := protocol.At(h.ReportDate)
	q := protocol.Period{View: protocol.View{Table: v.Table, IDs: v.IDs[1:2], With: v.With}, Subjects: []string{key},
		Range: protocol.Range{From: day, To: day}}
	var all protocol.Result
	return !h.DeclareDate.Given && s.model.Query(&q, &all) == nil && slices.ContainsFunc(all.Heads, func(other protocol.Head) bool {
		return other.Type == h.Type && other.DeclareDate.Given && other.DeclareDate.Seconds <= h.ReportDate
	})
}

// checkRows compares each row whose report a screen of its day uses with that screen. In all rows,
// the formula "same" must repeat the stored value, in the shares of the row.
func (s *sessionWithFormulas) checkRows(q formulaQuery, got *protocol.Result) error {
	v := q.query.Asked()
	for i, h := range got.Heads {
		key, at := got.Subjects[i].Key, protocol.At(protocol.DayStart(h.ReportDate)+oneDay-1)
		same := got.Column(slices.Index(got.IDs, "same"))[i]
		stored := s.model.InSharesOfRow(q.query, key, h, v.IDs[1], got.Column(1)[i])
		if !sameBits(same, stored) && (same == same || !s.replacedAtOnce(v, key, h)) {
			return fmt.Errorf("%s at %+v: the formula same is %v, its indicator %v", key, h, same, stored)
		}
		var current protocol.Result
		one := protocol.Snapshot{View: *v, Subjects: []string{key}, Timestamp: at}
		one.IDs, one.With = v.IDs[1:2], protocol.WithReports
		if err := s.model.Query(&one, &current); err != nil {
			return err
		}
		if len(current.Heads) == 1 && current.Heads[0] == h {
			if err := s.expected(q.marketFormula, q.query, at, oracle.OfRow, s.model.SharesOfRow(q.query, key, h))(key, got.Column(0)[i]); err != nil {
				return fmt.Errorf("at %+v: %w", h, err)
			}
		}
	}
	if _, byDay := q.query.(*protocol.SelectPeriod); byDay {
		from := 0
		for _, to := range got.Groups {
			if err := inOrder(got, from, int(to), protocol.Descending); err != nil {
				return err
			}
			from = int(to)
		}
	}
	return nil
}

// valueCheck returns an error if a subject has the wrong value.
type valueCheck func(key string, got float64) error

// expected returns a function that compares a subject's value with the model's screen of a formula.
// shares is nil unless the value is that of a row.
func (s *sessionWithFormulas) expected(f marketFormula, q protocol.Query, at protocol.Instant, purpose oracle.Purpose,
	shares *oracle.Shares) valueCheck {
	var rounding oracle.Rounding
	var want protocol.ScreenResult
	model, v := s.model.Recording(&rounding), q.Asked()
	model.Purpose, model.Shares, model.InFormula = purpose, shares, true
	err := model.Screen(&protocol.Screen{Table: f.table, Topic: cmp.Or(f.topic, "all"), Fresh: f.screenFresh(), At: at, KnownAt: v.KnownAt,
		ReportTypes: v.ReportTypes, Columns: []protocol.ScreenColumn{{As: "value", Of: cmp.Or(f.spelled, f.text)}}}, &want)
	return func(key string, got float64) error {
		if err != nil || rounding.Undecided {
			return err
		}
		value, margin := protocol.Missing, 0.0
		if i := slices.IndexFunc(want.Rows, func(r protocol.ScreenRow) bool { return r.Subject == key }); i >= 0 {
			value, margin = want.Columns[0].Numbers[i], rounding.Margins[i]
		}
		if sameBits(got, value) || math.Abs(got-value) <= margin {
			return nil
		}
		return fmt.Errorf("%s has %v, want %v", key, got, value)
	}
}
