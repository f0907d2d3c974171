package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/query/caches"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
)

// Screens that differ only in their literals, such as "pe < 10" and "pe < 15", have the same shape
// and share one compiled program (programs.go). The literals are the request's constants, and are
// passed to the program when it runs. The compiler of a session finds the programs of a request,
// and keeps the request's constants.
//
// A screen has programs for its own expressions, and one more for each of the options "fresh" and
// "among", which narrow the universe first (options.go). This file also answers questions about a
// request that need its programs but no data: what it costs, and what it reads.

// compiler turns the expressions of a request into programs, and holds their constants while the
// programs run. It reads the catalog and the subjects, but no reports.
type compiler struct {
	// programs is the cache that all sessions share.
	programs *screenPrograms
	root     *model.Root

	// expressions holds the screen's condition, sort keys and columns.
	expressions
	narrowing narrowingOptions
	// executed is the prepared screen that the request executes. It is zero for other requests.
	executed preparedExecution
}

// end drops all references to the request and the root.
func (c *compiler) end() {
	c.expressions.end()
	c.narrowing.end()
	c.root = nil
	c.executed = preparedExecution{}
}

// program returns the program of a screen, and leaves the screen's constants in c.expressions.
func (c *compiler) program(q *protocol.Screen, names screenCatalog) (*screenProgram, error) {
	// An ordinary screen is scanned, that is, its text is split into a shape and constants without
	// being parsed. So is a prepared screen with parameters, because the types of the parameters
	// may differ at each execution.
	if c.executed.Prepared == nil || q.Params != "" {
		return c.programs.programFor(q, names, &c.expressions, kindOf(q))
	}
	// Other prepared screens keep the result of their scan, until their program becomes invalid.
	prepared := c.executed.Prepared
	e := &c.expressions
	kept := prepared.shape.Load()
	if kept == nil || !kept.program.validFor(names) || !c.programs.switches.On(caches.Programs) {
		program, err := c.programs.programFor(&prepared.Query, names, e, kindOf(&prepared.Query))
		if err != nil {
			return nil, err
		}
		kept = &preparedShape{
			program:   program,
			constants: slices.Clone(e.shape.Constants),
			sortsAt:   e.sortsAt,
			columnsAt: e.columnsAt,
			sorts:     slices.Clone(e.sorts),
		}
		prepared.shape.Store(kept)
	}
	// Restore what a scan would have left in e. The constants are copied, because compileOptions
	// overwrites them with the constants of this execution.
	e.shape.Reset()
	e.shape.Constants = append(e.shape.Constants, kept.constants...)
	e.sortsAt = kept.sortsAt
	e.columnsAt = kept.columnsAt
	e.sorts = append(e.sorts[:0], kept.sorts...)
	e.where = hasCondition(&prepared.Query)
	e.grouped = false
	return kept.program, nil
}

// compileScreen compiles a screen and its options, and rejects a comparison of different spans.
func (c *compiler) compileScreen(q *protocol.Screen, names screenCatalog, limits *budgetTracker) (*screenProgram, error) {
	p, err := c.program(q, names)
	if err == nil {
		err = c.compileOptions(q, names, limits)
	}
	if err == nil {
		err = c.checkSpans(q, "", p, names)
	}
	return p, err
}

// compileOptions compiles the options "fresh" and "among". The screen's other expressions must be
// compiled already. For a prepared screen, it then replaces the constants of all expressions with
// the constants of this execution.
func (c *compiler) compileOptions(q *protocol.Screen, names screenCatalog, limits *budgetTracker) (err error) {
	fresh := &c.narrowing.fresh
	among := &c.narrowing.among
	fresh.program, among.program = nil, nil
	if q.Fresh != "" && q.Fresh != protocol.FreshNone {
		if c.narrowing.age, err = parseAge(q.Fresh); err != nil {
			return err
		}
		if err := c.compileOption(fresh, protocol.Screen{Where: freshCondition}, screenKind, names, limits); err != nil {
			return err
		}
	}
	// The option "among" may refer to the screen's columns, so it is compiled together with them.
	// It therefore has two sets of constants: those of its condition, and a copy of the constants
	// of the columns.
	var amongConstants, columnConstantsInAmong []expr.Constant
	if q.Among != "" {
		condition := protocol.Screen{Where: q.Among, Params: q.Params, ReportTypes: q.ReportTypes, Notices: q.Notices}
		kind := screenKind
		if !c.grouped {
			condition.Columns = q.Columns
			kind = kindOf(q)
		}
		if err := c.compileOption(among, condition, kind, names, limits); err != nil {
			// The option was compiled as the condition of a screen, so its errors say "where".
			return renameExpression(err, "where", "among")
		}
		if err := checkKeys(c.root, q, among.program.reads()); err != nil {
			return err
		}
		amongConstants = among.shape.Constants[:among.columnsAt]
		columnConstantsInAmong = among.shape.Constants[among.columnsAt:]
	}
	if c.executed.Prepared != nil {
		err = replaceConstants(c.executed.change, c.shape.Constants, amongConstants)
		// The option must see the same new constants in the columns as the screen does.
		copy(columnConstantsInAmong, c.shape.Constants[c.columnsAt:])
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

// costAlong returns the average cost of a screen for one subject at one of many dates.
//
// A sweep can slide a window from one date to the next. It then reads the whole window only at the
// first date, and at each later date only the days since the previous date. For example, a window
// of 200 days at weekly dates costs about 7 days for each date. Sliding requires at least minTile
// dates that ascend and are all ends of days.
func (c *compiler) costAlong(p *screenProgram, dates []int64) float64 {
	singleDateCost := c.cost(p)
	n := len(dates)
	isMidDay := func(at int64) bool { return at != pit.EndOfDay(pit.DayOf(at)) }
	if n < minTile || !slices.IsSorted(dates) || slices.ContainsFunc(dates, isMidDay) {
		return singleDateCost
	}
	costPerDay := p.picks.SlidingCost() + p.shows.SlidingCost() + c.narrowing.slidingCost()
	daysPerDate := max((pit.DayOf(dates[n-1])-pit.DayOf(dates[0]))/int64(n-1), 1)
	// Each date pays for its new days, and all dates share the cost of the first whole window.
	return min(singleDateCost, costPerDay*float64(daysPerDate)+singleDateCost/float64(n))
}

// cost returns the cost of a screen for one subject and date, in the unit that NewService
// describes.
func (c *compiler) cost(p *screenProgram) float64 {
	const subjects, dates = 1, 1
	return p.picks.Cost(subjects, dates) + p.shows.Cost(subjects, dates) + c.narrowing.cost(subjects, dates)
}

// Independent reports whether the expressions of a screen give a subject the same values in any
// universe, that is, whether they call no function of the universe. A formula may call such
// functions, because they use the formula's own universe. Independent returns false for a screen
// that does not compile.
func (c *compiler) Independent(q *protocol.Screen) bool {
	slot, found := c.root.Catalog().Find(q.Table)
	kind := kindOf(q)
	independent := func(q *protocol.Screen) bool {
		p, err := c.programs.programFor(q, screenCatalog{c.root, slot}, &c.expressions, kind)
		return err == nil && !p.acrossUniverse()
	}
	return found && independent(q) &&
		(q.Among == "" || independent(&protocol.Screen{Where: q.Among, Columns: q.Columns, Params: q.Params}))
}

// Reads returns the tables, columns, formulas and named subjects that a request reads. The request
// is a screen, or contains a screen. If Reads fails, running the request fails too.
func (c *compiler) Reads(request protocol.Screening) (reads model.Reads, err error) {
	q := request.Question()
	slot, err := c.root.Catalog().Slot(q.Table)
	if err != nil {
		return reads, err
	}
	reads.AddTables(slot)
	names := screenCatalog{c.root, slot}
	groups, grouped := request.(*protocol.Groups)
	// The function add compiles one screen, and adds what the screen reads. After an error it does
	// nothing, so err keeps the first error.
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
	p, err := c.programs.programFor(rankingCondition(where), screenCatalog{c.root, slot}, &c.expressions, screenKind)
	if err != nil {
		return nil, err
	}
	if len(p.reads().Keys) == 0 {
		return p.reads(), nil
	}
	// The condition computes subject keys for of(), and these may depend on its constants. Add the
	// constants to a copy, because other requests share the program's reads.
	reads := new(model.Reads)
	reads.Add(p.reads())
	reads.AddConstants(c.shape.Constants...)
	return reads, nil
}
