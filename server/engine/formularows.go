package engine

import (
	"cmp"
	"math"
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/running"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/asof"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/screen"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/series"
)

// formulaRow is a report for which formulas are evaluated.
type formulaRow struct {
	report series.Report
	number uint32
	row    int32 // of the result
	rowMoment
}

// rowMoment describes a screen whose current report is that of a row
// (docs/internals/spec/semantics.md, rule 33).
type rowMoment struct {
	at    int64
	known int64 // series.Latest = that of the query
	typ   int64 // the report type that goes first; negative = the query's types
	// shares says in the shares of which day the formulas count, unless the query is adjusted.
	shares asof.ShareBasis
}

// noMoment is that of a report that no screen uses, because another replaces it from the instant
// at which it is known. Its formulas are missing.
var noMoment = rowMoment{at: math.MaxInt64}

// basisDay orders the moments by their shares, of which only the day differs within a query.
func (r *rowMoment) basisDay() int64 {
	if !r.shares.Given {
		return math.MinInt64
	}
	return r.shares.Day
}

func compareRows(a, b formulaRow) int {
	return cmp.Or(cmp.Compare(a.at, b.at), cmp.Compare(a.known, b.known), cmp.Compare(a.typ, b.typ),
		cmp.Compare(a.basisDay(), b.basisDay()))
}

func (f *formulaWork) addRow(number uint32, s series.Cursor, position int32) {
	f.rows = append(f.rows, formulaRow{report: s.Report(int(position)), number: number, row: int32(len(f.rows))})
}

func (f *formulaWork) setRuns(runs []series.Run) {
	f.rows = f.rows[:0]
	for _, run := range runs {
		for position := run.From; position < run.To; position++ {
			f.addRow(run.Subject, run.Cursor, position)
		}
	}
}

func (f *formulaWork) setDays(refs []dayRef) {
	f.rows = f.rows[:0]
	for _, ref := range refs {
		f.addRow(ref.Subject, ref.Cursor, ref.Position)
	}
}

// answerFormulaRows answers a query of several reports for each subject.
func (p *plan) answerFormulaRows(sc *scratch, r *protocol.Result) error {
	w := &sc.formulas
	p.Root.DefaultTypes(p.Slot, &w.Types) // superseded reports are listed without them
	if p.grouping == byDay {
		if err := p.answerFormulaDays(sc, r); err != nil {
			return err
		}
		w.rows = w.rows[:0]
		for _, ref := range sc.refs {
			w.addRow(ref.Subject, ref.Cursor, ref.Position)
		}
	} else {
		if err := p.answerBySubject(sc, r); err != nil {
			return err
		}
		w.setRuns(sc.runs)
	}
	columns := p.shownFormulas(w.Columns)
	values, err := p.evaluateRows(sc, columns)
	if err == nil {
		p.placeFormulas(columns, values, r)
	}
	return err
}

// answerFormulaDays is answerByDay for a field that may be a formula.
func (p *plan) answerFormulaDays(sc *scratch, r *protocol.Result) error {
	w := &sc.formulas
	if !p.Root.Catalog().IsFormula(p.Slot, p.Column) {
		return p.answerByDay(sc, r)
	}
	if err := p.pickDays(p.Root.Matching(&p.Set, p.Numbers, &sc.Resolver), sc); err != nil {
		return err
	}
	w.setDays(sc.dayRefs)
	values, err := p.evaluateRows(sc, []int{p.Column})
	if err != nil {
		return err
	}
	for i, v := range values {
		sc.dayRefs[i].value = v
	}
	return p.rankDays(sc, r)
}

// evaluateRows returns the values of formulas for sc.formulas.rows, column after column. Rows of
// one moment are evaluated together.
func (p *plan) evaluateRows(sc *scratch, columns []int) ([]float64, error) {
	w := &sc.formulas
	if len(columns) == 0 || len(w.rows) == 0 {
		return nil, nil
	}
	if err := p.admitFormulas(sc, columns, len(w.rows), 1); err != nil { // before any series is read
		return nil, err
	}
	moments, err := p.findMoments(sc)
	if err == nil {
		err = p.admitFormulas(sc, columns, len(w.rows), moments)
	}
	if err != nil {
		return nil, err
	}
	total := len(columns) * len(w.rows)
	w.values = sized(w.values, 2*total)
	all, computed, rows := p.groupRows(sc, moments), w.values[total:], w.rows
	if err := sc.engine.screens.EvaluateRows(sc.ctx, sc.view(p.Root), all, columns, computed); err != nil {
		return nil, err
	}
	for i := range total {
		w.values[i] = protocol.Missing
	}
	for m := range all {
		n := len(all[m].Subjects)
		for i, v := range computed[:len(columns)*n] {
			w.values[i/n*len(w.rows)+int(rows[i%n].row)] = v
		}
		computed, rows = computed[len(columns)*n:], rows[n:]
	}
	return w.values[:total], nil
}

// groupRows returns the evaluations of rows that are sorted by moment.
func (p *plan) groupRows(sc *scratch, moments int) []screen.Rows {
	w, all := &sc.formulas, make([]screen.Rows, 0, moments)
	w.subjects = sized(w.subjects, len(w.rows))
	for first, i := 0, 0; i < len(w.rows) && w.rows[i].rowMoment != noMoment; i++ { // noMoment sorts last
		if w.subjects[i] = w.rows[i].number; i+1 == len(w.rows) || w.rows[i+1].rowMoment != w.rows[i].rowMoment {
			all = append(all, screen.Rows{Evaluation: p.evaluationAt(sc, w.rows[i].rowMoment), Subjects: w.subjects[first : i+1]})
			first = i + 1
		}
	}
	return all
}

// evaluationAt narrows the evaluation of a query to the moment of a row.
func (p *plan) evaluationAt(sc *scratch, m rowMoment) asof.Evaluation {
	w := &sc.formulas
	filter := p.filterAt(w.filter(), m)
	known := protocol.Instant{Seconds: filter.Known, Given: filter.HasKnown}
	moment := asof.OfRow(p.Root.Catalog(), p.Slot, m.at, known, cmp.Or(p.shares, m.shares), p.clock(sc.engine))
	return asof.Evaluation{Moment: moment, Columns: w.Columns, Types: filter.TypeChoice}
}

// filter returns the filter of the query, from which those of its rows are narrowed.
func (f *formulaWork) filter() series.Filter {
	return series.Filter{TypeChoice: f.Types, Knowledge: series.KnownBy(f.Moment.KnownIn(f.Moment.Own()))}
}

// rowsByMoment returns the evaluations that answerFormulaRows may make, without making them.
func (p *plan) rowsByMoment(sc *scratch) (_ []screen.Rows, err error) {
	w := &sc.formulas
	if p.Empty {
		return nil, nil
	}
	if p.Root.DefaultTypes(p.Slot, &w.Types); p.grouping == byDay {
		err = p.pickDays(p.Root.Matching(&p.Set, p.Numbers, &sc.Resolver), sc)
		w.setDays(sc.dayRefs)
	} else {
		err = p.answerBySubject(sc, new(protocol.Result))
		w.setRuns(sc.runs)
	}
	if err != nil {
		return nil, err
	}
	moments, err := p.findMoments(sc)
	for i := 0; err == nil && i < len(w.Columns); i++ {
		err = p.admitFormulas(sc, w.Columns[i:i+1], 0, moments)
	}
	if err != nil {
		return nil, err
	}
	return p.groupRows(sc, moments), nil
}

// findMoments gives each row its moment, sorts the rows by it, and returns the number of moments.
func (p *plan) findMoments(sc *scratch) (moments int, err error) {
	rows, filter := sc.formulas.rows, sc.formulas.filter()
	var s series.Cursor
	for i := range rows {
		if i == 0 || rows[i].number != rows[i-1].number {
			s.Release()
			if err := sc.query.Check(); err != nil {
				return 0, err
			}
			if s, err = p.Root.OpenSeries(&sc.Reader, p.Slot, rows[i].number); err != nil {
				return 0, err
			}
		}
		rows[i].rowMoment = p.momentOfReport(s, rows[i].report, filter)
	}
	s.Release()
	if err := p.findRowShares(sc); err != nil {
		return 0, err
	}
	if err := running.Sort(sc.query, rows, compareRows); err != nil {
		return 0, err
	}
	for i := range rows {
		if i == 0 || rows[i].rowMoment != rows[i-1].rowMoment {
			moments++
		}
	}
	return moments, nil
}

// momentOfReport returns the end of a report's day, narrowed until a screen would use that report.
func (p *plan) momentOfReport(s series.Cursor, r series.Report, f series.Filter) rowMoment {
	current := func(m rowMoment, to int64) bool {
		narrowed := p.filterAt(f, m)
		i := s.Newest(&narrowed, r.Date, to)
		return i >= 0 && s.Report(i) == r
	}
	m := rowMoment{at: protocol.DayStart(r.Date) + protocol.SecondsPerDay - 1, known: series.Latest, typ: -1}
	if current(m, m.at) {
		return m
	}
	if !current(m, r.Date) {
		m.typ = int64(r.Type())
	}
	if !current(m, r.Date) {
		m.known = r.KnownFrom()
	}
	if !current(m, m.at) {
		m.at = r.Date
	}
	if !current(m, m.at) {
		return noMoment
	}
	return m
}

// filterAt narrows the filter of a query to a moment.
func (p *plan) filterAt(f series.Filter, m rowMoment) series.Filter {
	if m.known != series.Latest {
		f.HasKnown, f.Known = true, m.known
	}
	if m.typ < 0 {
		return f
	}
	// Earlier periods may be of the other types of the report's series.
	types := []uint32{uint32(m.typ)}
	spans, _ := protocol.ParseSeries(p.Root.Catalog().Table(p.Slot).Series) // the write has checked it
	inSeries := false
	for _, span := range spans {
		switch typ, ok := p.Root.FindType(span.Type); {
		case ok && typ == types[0]:
			inSeries = true
		case ok && (f.Types == nil || slices.Contains(f.Types, typ)):
			types = append(types, typ)
		}
	}
	if !inSeries {
		types = types[:1]
	}
	f.Types, f.Ranked = types, true
	return f
}
