package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// compiler turns the expressions of a request into programs, and holds their constants while the
// programs run. It reads the catalog and the subjects, but no reports.
type compiler struct {
	programs *screenPrograms
	root     *model.Root

	expressions
	narrowing narrowingOptions
	executed  preparedExecution
}

// end drops all references to the request and the root.
func (c *compiler) end() {
	c.expressions.end()
	c.narrowing.end()
	c.root, c.executed = nil, preparedExecution{}
}

// program returns the program of a screen, and leaves its constants in c.expressions.
func (c *compiler) program(q *protocol.Screen, names screenCatalog) (*screenProgram, error) {
	// A prepared screen with parameters is scanned at each execution, because their types may
	// differ.
	if c.executed.Prepared == nil || q.Params != "" {
		return c.programs.programFor(q, names, &c.expressions, kindOf(q))
	}
	p, e := c.executed.Prepared, &c.expressions
	kept := p.shape.Load()
	if kept == nil || !kept.program.validFor(names) {
		program, err := c.programs.programFor(&p.Query, names, e, kindOf(&p.Query))
		if err != nil {
			return nil, err
		}
		kept = &preparedShape{program, slices.Clone(e.shape.Constants), e.sortsAt, e.columnsAt, slices.Clone(e.sorts)}
		p.shape.Store(kept)
	}
	e.shape.Reset()
	e.shape.Constants = append(e.shape.Constants, kept.constants...)
	e.sortsAt = kept.sortsAt
	e.columnsAt = kept.columnsAt
	e.sorts = append(e.sorts[:0], kept.sorts...)
	e.where = hasCondition(&p.Query)
	e.grouped = false
	return kept.program, nil
}

// compileOptions compiles the options fresh and among. The screen's other expressions must be
// compiled already. For a prepared screen, it then replaces the constants of all expressions with
// the constants of this execution.
func (c *compiler) compileOptions(q *protocol.Screen, names screenCatalog, limits *budgetTracker) (err error) {
	fresh := &c.narrowing.fresh
	among := &c.narrowing.among
	fresh.program, among.program = nil, nil
	if q.Fresh != "" {
		if c.narrowing.age, err = parseAge(q.Fresh); err != nil {
			return err
		}
		if err := c.compileOption(fresh, protocol.Screen{Where: freshCondition}, screenKind, names, limits); err != nil {
			return err
		}
	}
	var ofAmong, ofColumns []expr.Constant
	if q.Among != "" {
		condition := protocol.Screen{Where: q.Among, Params: q.Params, Notices: q.Notices}
		kind := screenKind
		if !c.grouped {
			condition.Columns = q.Columns
			kind = kindOf(q)
		}
		if err := c.compileOption(among, condition, kind, names, limits); err != nil {
			return renameExpression(err, "where", "among")
		}
		if err := checkKeys(c.root, q, among.program.reads()); err != nil {
			return err
		}
		ofAmong = among.shape.Constants[:among.columnsAt]
		ofColumns = among.shape.Constants[among.columnsAt:]
	}
	if c.executed.Prepared != nil {
		err = replaceConstants(c.executed.change, c.shape.Constants, ofAmong)
		copy(ofColumns, c.shape.Constants[c.columnsAt:])
	}
	return err
}

// compileOption compiles the condition of one option, and checks that a quick screen can afford it.
func (c *compiler) compileOption(o *optionCondition, condition protocol.Screen, kind programKind,
	names screenCatalog, limits *budgetTracker) (err error) {
	o.request = condition
	if o.program, err = c.programs.programFor(&o.request, names, &o.expressions, kind); err != nil {
		return err
	}
	return limits.checkQuick(o.program)
}

// costAlong returns the cost of a screen for one subject at one of many dates. If the dates are
// ascending ends of days, a sliding window is read in full only once, and then costs only the days
// between two dates.
func (c *compiler) costAlong(p *screenProgram, dates []int64) float64 {
	single := c.cost(p)
	n := len(dates)
	isMidDay := func(at int64) bool { return at != pit.EndOfDay(pit.DayOf(at)) }
	if n < minTile || !slices.IsSorted(dates) || slices.ContainsFunc(dates, isMidDay) {
		return single
	}
	sliding := p.picks.SlidingCost() + p.shows.SlidingCost() + c.narrowing.slidingCost()
	gap := max((pit.DayOf(dates[n-1])-pit.DayOf(dates[0]))/int64(n-1), 1)
	return min(single, sliding*float64(gap)+single/float64(n))
}

// cost returns the cost of a screen for one subject and date.
func (c *compiler) cost(p *screenProgram) float64 {
	return p.picks.Cost(1, 1) + p.shows.Cost(1, 1) + c.narrowing.cost(1, 1)
}

// Independent reports whether the expressions of a screen give a subject the same values in any
// universe. Formulas always do, because their functions of the universe use the formula's own
// universe.
func (c *compiler) Independent(q *protocol.Screen) bool {
	slot, found := c.root.Catalog().Find(q.Table)
	kind := kindOf(q)
	independent := func(q *protocol.Screen) bool {
		p, err := c.programs.programFor(q, screenCatalog{c.root, slot}, &c.expressions, kind)
		return err == nil && !p.picks.AcrossUniverse() && !p.shows.AcrossUniverse()
	}
	return found && independent(q) &&
		(q.Among == "" || independent(&protocol.Screen{Where: q.Among, Columns: q.Columns, Params: q.Params}))
}

// Reads returns what a screen, or a request that contains a screen, reads. If Reads fails, running
// the request fails too.
func (c *compiler) Reads(asked protocol.Screening) (reads model.Reads, err error) {
	q := asked.Question()
	slot, err := c.root.Catalog().Slot(q.Table)
	if err != nil {
		return reads, err
	}
	reads.AddTables(slot)
	names := screenCatalog{c.root, slot}
	groups, grouped := asked.(*protocol.Groups)
	add := func(q *protocol.Screen, kind programKind) {
		var p *screenProgram
		if err == nil {
			p, err = c.programs.programFor(q, names, &c.expressions, kind)
		}
		if err == nil {
			reads.Add(p.reads())
			reads.AddConstants(c.shape.Constants...)
		}
	}
	among := &protocol.Screen{Where: q.Among, Params: q.Params}
	kind := screenKind
	if grouped {
		add(q, groupsKind)
	} else {
		among.Columns = q.Columns
		kind = kindOf(q)
		add(q, kind)
	}
	if q.Among != "" {
		add(among, kind)
	}
	if err != nil || !grouped {
		return reads, err
	}
	g, err := c.compileGrouping(groups, names)
	if err == nil {
		reads.Add(&g.reads)
	}
	return reads, err
}

// ConditionReads returns what the condition of a ranking reads.
func (c *compiler) ConditionReads(slot int, where string) (*model.Reads, error) {
	p, err := c.programs.programFor(&protocol.Screen{Where: where}, screenCatalog{c.root, slot}, &c.expressions, screenKind)
	if err != nil {
		return nil, err
	}
	if len(p.reads().Keys) == 0 {
		return p.reads(), nil
	}
	reads := new(model.Reads)
	reads.Add(p.reads())
	reads.AddConstants(c.shape.Constants...)
	return reads, nil
}
