package oracletest

import (
	"fmt"
	"math"
	"regexp"
	"slices"

	"pgregory.net/rapid"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Paneler is a target that computes panels.
type Paneler interface {
	Target
	Panel(q *protocol.Panel, batch *protocol.PanelBatch, each func() error) error
}

// PanelRow is a row of a panel whose columns are numbers.
type PanelRow struct {
	Subject string
	Time    int64
	Values  []float64
}

// PanelRows returns the rows of all batches.
func PanelRows(p Paneler, q *protocol.Panel) (rows []PanelRow, err error) {
	var b protocol.PanelBatch
	err = p.Panel(q, &b, func() error {
		for i, key := range b.Subjects {
			row := PanelRow{Subject: b.Keys[key], Time: b.Times[i]}
			for _, c := range b.Columns {
				row.Values = append(row.Values, c.Numbers[i])
			}
			rows = append(rows, row)
		}
		return nil
	})
	return rows, err
}

// CheckPanels is the body of a rapid.Check that each row of a panel, or of an as-of join, equals
// the screen of its time. The market has restatements, gaps, splits, and changing topics and tags.
func CheckPanels(t *rapid.T, target Paneler) {
	closeAfter(t, target)
	seed := uint64(0)
	for range 4 {
		seed = seed*1_000_003 + rapid.Uint64().Draw(t, "market")
	}
	m := newMarket(seed, rapid.IntRange(3, 6).Draw(t, "subjects"), 60)
	s := &session{model: oracle.New(), target: target, world: &World{Keys: m.keys}}
	for _, w := range append(m.setup(pick(t, "idle subjects", []int{0, 0, 300})), m.memberships(), panelFormulas()) {
		s.write(w)
	}
	s.ask(&protocol.Screen{Table: "px", Topic: "index", At: m.moment(), // the model checks the universes of earlier days
		Columns: []protocol.ScreenColumn{{As: "x", Of: `sum(rank(close, by = tag("industry")), 30d, 1)`}}})
	for range 6 {
		s.write(m.change())
		q := m.panel()
		if diff := s.comparePanel(target, q); diff != "" {
			s.fail(fmt.Sprintf("the panel\n  %+v\ndiffers from its screens: %s", *q, diff))
		}
	}
	if s.failure != "" {
		t.Fatal(s.failure)
	}
}

// memberships moves subjects into the topic index and out of it, and between industries.
func (m *market) memberships() *protocol.Write {
	var all protocol.PutSubjects
	for _, key := range m.keys {
		for _, age := range []int64{900, 30 + m.rnd.Int64N(30), m.rnd.Int64N(30)} {
			u := protocol.SubjectUpdate{Subject: protocol.NewSubject(key), Set: protocol.FieldTopics | protocol.FieldTags, Effective: protocol.At(m.last - age*oneDay)}
			if u.Tags = []protocol.Tag{{Kind: "industry", Text: tagTexts[m.rnd.IntN(2)]}}; !m.oneIn(3) {
				u.Topics = []string{"index"}
			}
			all.Subjects = append(all.Subjects, u)
		}
	}
	return &protocol.Write{Subjects: &all}
}

func panelFormulas() *protocol.Write {
	return &protocol.Write{Tables: &protocol.PutTables{Tables: []protocol.Table{{Name: "px", Formulas: []protocol.Formula{
		{ID: "reach", Expression: "close / max(close, 15d, 1) + ttm(finance.eps)"},
		{ID: "place", Expression: "pct(close / ago(close, 3d))", Topic: "index"},
		{ID: "steady", Expression: "sum(rank(volume), 4d, 1) + ago(place, 1d)", Fresh: "3d"}}}}}}
}

var panelFormula = regexp.MustCompile("reach|place|steady")

var panelPhrases = []string{"{D}", "{D}", "{D}", "{Q}", "{A}", "sum(of({key}, px.close), 3d, 1)", "px.reach", "px.place", "px.steady", "mean(px.place, 5d, 1)",
	"{fold}(pct({D}{by}), {days})", "{fold}(rank(px.close) + {D}, {months})", "rank(sum(rank(ago(pct({D}), {back})), 3d, 1))",
	"mean(rank({Q}), {quarters})", "ahead(rank({D}), {back})", "streak(rank(px.volume) < 3, 1d)", "yoy(median({D}))",
	"sum(rank({M}), 3m, 1)"}

// panel returns a panel at some dates, or a join.
func (m *market) panel() *protocol.Panel {
	q := &protocol.Panel{Screen: *m.screen(), Known: among(m, protocol.KnownAtDate, protocol.KnownAtDate, protocol.KnownAtDate, protocol.KnownLatest)}
	if q.At, q.Sort, q.Lag, q.Today = (protocol.Instant{}), nil, among(m, 0, 0, 0, -1, 2), m.oneIn(8); q.KnownAt.Given && m.oneIn(5) {
		q.Known = protocol.KnownByDay
	}
	for _, name := range []string{"third", "fourth"} {
		q.Columns = append(q.Columns, protocol.ScreenColumn{As: name, Of: m.expression(among(m, panelPhrases...), q.Table)})
	}
	if q.Subjects == nil && m.oneIn(3) {
		q.Topic = "index"
	}
	if m.oneIn(10) {
		q.Among, q.Columns[3].Of = "fourth > 1.5", "mean(rank(px.volume), 3d, 1)"
	}
	step, hour := among[int64](m, 1, 1, 1, 2, 7, 20)*oneDay, among[int64](m, oneDay-1, oneDay-1, oneDay-1, 0, among(m, timesOfDay...))
	for back := among[int64](m, 5, 20, 40); back >= 0; back-- {
		q.Dates = append(q.Dates, m.last-back*step+hour)
	}
	if m.oneIn(4) {
		for range among(m, 8, 60) {
			q.RowSubjects, q.RowTimes = append(q.RowSubjects, among(m, "nobody", among(m, m.keys...), among(m, m.keys...))), append(q.RowTimes, among(m, q.Dates...))
		}
		q.Dates = nil
	}
	return q
}

// comparePanel compares a panel with the target's own screens. Where they differ by more than the
// precision of a window, the model decides whether rounding explains that.
func (s *session) comparePanel(target Paneler, q *protocol.Panel) string {
	rows, err := PanelRows(target, q)
	for i := 0; err == nil && i < len(q.RowTimes); i++ {
		if len(rows) != len(q.RowTimes) || rows[i].Subject != q.RowSubjects[i] || rows[i].Time != q.RowTimes[i] {
			return fmt.Sprint("the join has the rows ", rows)
		}
	}
	dated := protocol.Backtest{Screen: q.Screen, Known: q.Known, Lag: q.Lag, Dates: slices.Compact(slices.Sorted(slices.Values(slices.Concat(q.Dates, q.RowTimes))))}
	for i, date := range dated.Dates {
		single := dated.Single(i)
		want := Ask(target, &single, nil)
		if err != nil || want.Err != nil {
			return oracle.DiffErrors(want.Err, err)
		}
		got := slices.DeleteFunc(slices.Clone(rows), func(r PanelRow) bool { return r.Time != date })
		if sameRows(want.Screen, got, q.Dates == nil, nil) {
			continue
		}
		var rounding oracle.Rounding
		single.Columns = slices.Clone(single.Columns)
		for k := range single.Columns {
			if panelFormula.MatchString(single.Columns[k].Of) { // the model has no formulas, and these need no margin
				single.Columns[k].Of = "0"
			}
		}
		exact := Ask(s.model.Recording(&rounding), &single, nil)
		if exact.Err != nil || !rounding.Undecided && !sameRows(want.Screen, got, q.Dates == nil, rounding.Margins) {
			return fmt.Sprintf("at %d it has\n%v, not\n%v (the model: %v, %v)", date, got, *want.Screen, exact.Screen, exact.Err)
		}
	}
	return ""
}

// sameRows compares the rows of one time with its screen. margins are those of oracle.Rounding.
func sameRows(want *protocol.ScreenResult, got []PanelRow, join bool, margins []float64) bool {
	for i, row := range got {
		at := slices.IndexFunc(want.Rows, func(r protocol.ScreenRow) bool { return r.Subject == row.Subject })
		if !join && at != i {
			return false
		}
		for k, x := range row.Values {
			y := protocol.Missing
			if at >= 0 {
				y = want.Columns[k].Numbers[at]
			}
			margin := 1e-9 * math.Abs(y)
			if n := k*len(want.Rows) + at; at >= 0 && n < len(margins) {
				margin = max(margin, 2*margins[n]) // both may be off
			}
			if math.Float64bits(x) != math.Float64bits(y) && !(math.Abs(x-y) <= margin) {
				return false
			}
		}
	}
	return join || len(got) == len(want.Rows)
}
