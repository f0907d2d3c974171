package screen

import (
	"slices"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Screens with filters or a selection of columns come in many combinations of the same few
// expressions. Compiling each combination would be slow and would fill the cache of programs. Such
// a screen is linked instead: its programs are assembled from units that are compiled and cached
// separately. A unit is the condition, one column, one filter or one sort key.
//
// A unit is cached under its shape, which is its text without the values of its constants (see
// expr.Shape). The shape includes only the columns that the unit refers to, so the unit serves
// every request, whichever other columns the request has.
//
// A program receives its constants as one list when it runs. The list of a screen holds the
// constants of the condition, the filters, the sort keys and the columns, in that order. Each unit
// therefore records where its own constants are in that list.

// linker finds the units of a screen that has been scanned and parsed. It works on one unit at a
// time. The method begin starts the shape, the method use adds the columns that the unit needs, and
// the method finish looks up or compiles the unit.
type linker struct {
	programs *screenPrograms
	names    comparingCatalog
	screen   *protocol.Screen
	parsed   *expressions

	// columns holds all parsed columns of the screen, whether they are selected or not.
	columns []expr.Item
	// byName maps a column's explicit name, its field As, to the column's index.
	byName map[string]int
	// firstConstant[i] is the index of the first constant of column i, among the constants of all
	// columns. A final entry holds their total number.
	firstConstant []int

	// shape is the shape of the current unit.
	shape expr.Shape
	// used lists the columns that the current unit uses, as indexes into columns.
	used []int
	// nodes is the total number of syntax nodes in the units so far.
	nodes int
	// linked is the result under construction.
	linked *screenProgram
	// failed is set once the screen turns out not to be linkable.
	failed bool
}

// link returns the programs of a screen, or nil if its expressions have to be compiled together:
//
//   - The expressions are invalid or near a limit. The compiler then reports the error, which may
//     span several units.
//   - The expressions have cross-sections, whose days are planned for a whole program.
//   - Several units have functions of the universe, and the node is a shard. A whole program
//     exchanges the data of a repeated function only once, and combines all functions of the same
//     nesting depth in one message. Separate units cannot do that.
func (s *screenPrograms) link(q *protocol.Screen, names screenCatalog, e *expressions) *screenProgram {
	l := linker{
		programs: s,
		names:    names.comparing(q),
		screen:   q,
		parsed:   e,
		// e.shows begins with the references to the selected columns.
		columns:       e.shows[len(e.selected):],
		byName:        map[string]int{},
		firstConstant: []int{0},
		linked:        names.newProgram(),
	}
	for i, c := range q.Columns {
		if c.As != "" {
			l.byName[c.As] = i
		}
		l.firstConstant = append(l.firstConstant, l.firstConstant[i]+l.columns[i].Tree.ConstantCount())
	}
	columns := make([]expr.Unit, len(l.columns))
	for i := range columns {
		columns[i] = l.column(i)
	}
	where := l.where()
	filters := l.filters(columns)
	keys := l.sortKeys()
	if l.failed {
		return nil
	}
	shown := columns
	if len(e.selected) > 0 {
		shown = make([]expr.Unit, len(e.selected))
		for i, column := range e.selected {
			shown[i] = columns[column]
		}
	}
	p := l.linked
	p.picks = expr.Link(where, filters, keys)
	p.shows = expr.Link(nil, nil, shown)
	isShard := names.root.Share() != nil
	if isShard && max(p.picks.UnitsAcrossUniverse(), p.shows.UnitsAcrossUniverse()) > 1 {
		return nil
	}
	return p
}

// A unit's shape begins with one of these roles.
const (
	columnUnit = iota
	whereUnit
	filterUnit
	keyUnit
)

// column returns the unit that computes output column i.
func (l *linker) column(i int) expr.Unit {
	l.begin(columnUnit)
	l.use(i)
	ref := l.reference(i)
	// Both offsets are 0: the reference has no constants of its own, and the program for the output
	// columns receives only the constants of the columns.
	return l.finish(0, 0, func() expr.Item { return expr.Item{Tree: ref.Tree(), Future: true} })
}

// where returns a list with the unit of the condition, or nil if the screen has no condition.
func (l *linker) where() []expr.Unit {
	if l.screen.Where == "" {
		return nil
	}
	l.beginCondition(whereUnit)
	return []expr.Unit{l.expression(l.screen.Where, 0, expr.Item{Where: true, Unknowns: l.screen.Notices})}
}

// filters returns the units of the filters. columns holds the units of all columns.
//
// The constants of the filters end where those of the sort keys begin, but their start is not
// recorded. The loop therefore goes from the last filter to the first.
func (l *linker) filters(columns []expr.Unit) []expr.Unit {
	// This cannot fail, because the screen has been parsed.
	filters, _ := parseFilters(l.screen)
	units := make([]expr.Unit, len(filters))
	firstConstant := l.parsed.sortsAt
	for i := len(filters) - 1; i >= 0 && !l.failed; i-- {
		f := filters[i]
		column := len(columns) - f.Column.FromEnd
		// A filter of the wrong type is an error, which the compiler reports.
		l.failed = !f.Accepts(columns[column].Program.Type(0))
		l.beginCondition(filterUnit)
		l.use(column)
		// The unit contains only the used columns, so the position of the column changes.
		f.Column = l.reference(column)
		l.shape.AddFilter("", &f.Filter)
		firstConstant -= len(l.shape.Constants)
		units[i] = l.finish(firstConstant, l.parsed.columnsAt, func() expr.Item {
			return expr.Item{Tree: expr.Filtered(nil, []expr.ColumnFilter{f}), Where: true, Unknowns: l.screen.Notices}
		})
	}
	return units
}

// sortKeys returns the units of the sort keys.
func (l *linker) sortKeys() []expr.Unit {
	units := make([]expr.Unit, len(l.screen.Sort))
	firstConstant := l.parsed.sortsAt
	for i, key := range l.screen.Sort {
		l.begin(keyUnit)
		units[i] = l.expression(key.Of, firstConstant, expr.Item{Key: true})
		parsedKey := l.parsed.picks[l.parsed.firstKey()+i]
		firstConstant += parsedKey.Tree.ConstantCount()
	}
	return units
}

// expression completes the current unit with the text of an expression, and returns the unit. The
// parameter item holds the flags for the compiler. firstConstant is the index of the expression's
// first constant among the screen's constants.
func (l *linker) expression(text string, firstConstant int, item expr.Item) expr.Unit {
	l.useNamed(text, len(l.columns))
	slices.Sort(l.used)
	// Neither Add nor Bind can fail, because the screen has been scanned and parsed.
	_ = l.shape.Add(text)
	return l.finish(firstConstant, l.parsed.columnsAt, func() expr.Item {
		item.Tree, _ = expr.Bind(text, l.shape.Params)
		return item
	})
}

// begin starts the shape of a unit with the kind of program, the slot of the table and the role.
func (l *linker) begin(role int) {
	l.shape.Reset()
	l.shape.Params = l.parsed.shape.Params
	l.used = l.used[:0]
	l.shape.AddNumber(int(unitKind))
	l.shape.AddNumber(l.names.own)
	l.shape.AddNumber(l.names.shapeNumber())
	l.shape.AddNumber(role)
}

// beginCondition starts the shape of a condition or a filter. The shape includes whether notices
// are requested, because the program must then distinguish false from unknown.
func (l *linker) beginCondition(role int) {
	l.begin(role)
	l.shape.AddNumber(int(boolToInt(l.screen.Notices)))
}

// use adds column i to the current unit, together with the columns that column i refers to.
func (l *linker) use(i int) {
	if l.failed || slices.Contains(l.used, i) {
		return
	}
	l.used = append(l.used, i)
	// A column with a name can refer only to earlier columns, and any other column to all of them.
	visibleCount := len(l.columns)
	if l.columns[i].As != "" {
		visibleCount = i
	}
	l.useNamed(l.screen.Columns[i].Of, visibleCount)
}

// useNamed adds to the current unit the columns whose names appear in an expression. It considers
// only the first visibleCount columns.
func (l *linker) useNamed(text string, visibleCount int) {
	lex.EachPlainName(text, func(name string) {
		if i, ok := l.byName[name]; ok && i < visibleCount {
			l.use(i)
		}
	})
}

// reference returns a reference to the column that the current unit shows or filters. The reference
// is a position among the unit's used columns, which this method sorts first. The position also
// becomes part of the shape.
func (l *linker) reference(column int) expr.ColumnRef {
	slices.Sort(l.used)
	ref := expr.ColumnRef{
		Name:    columnName(&l.screen.Columns[column]),
		FromEnd: len(l.used) - slices.Index(l.used, column),
	}
	l.shape.AddNumber(ref.FromEnd)
	return ref
}

// finish adds the used columns to the shape, and returns the cached or newly compiled unit. It
// calls buildItem only if it has to compile. If the unit cannot be linked, it sets l.failed.
//
// firstConstant and columnsAt are indexes into the constants of the linked program. The constants
// of the unit's own expression begin at firstConstant, and the constants of the screen's columns
// begin at columnsAt.
func (l *linker) finish(firstConstant, columnsAt int, buildItem func() expr.Item) (unit expr.Unit) {
	if l.failed {
		return unit
	}
	// So far, the shape holds only the constants of the unit's own expression.
	for i := range l.shape.Constants {
		unit.Constants = append(unit.Constants, firstConstant+i)
	}
	for _, i := range l.used {
		// This cannot fail, because the screen has been scanned.
		_ = scanColumn(&l.shape, &l.screen.Columns[i], l.names.screenCatalog)
		for constant := l.firstConstant[i]; constant < l.firstConstant[i+1]; constant++ {
			unit.Constants = append(unit.Constants, columnsAt+constant)
		}
	}
	p := l.programs.find(l.names.screenCatalog, l.shape.Key)
	if p == nil {
		p = l.compile(buildItem())
	}
	if p != nil {
		l.nodes += p.picks.Nodes()
	}
	if p == nil || p.picks.HasSections() || l.nodes > expr.MaxLinkedNodes {
		l.failed = true
		return unit
	}
	l.linked.addUnit(p)
	unit.Program = p.picks
	return unit
}

// compile compiles and caches the current unit, and returns nil if the unit is invalid. The cache
// stores a unit as a screenProgram, with the unit's program in the field picks.
func (l *linker) compile(item expr.Item) *screenProgram {
	items := []expr.Item{item}
	for _, i := range l.used {
		column := l.columns[i]
		// The item can refer to the column, but the column yields no result of its own.
		column.Named = true
		items = append(items, column)
	}
	p := l.names.newProgram()
	program, err := expr.CompileUnit(recordingCatalog{l.names, &p.kinds, &p.subjects}, items)
	if err != nil {
		return nil
	}
	p.picks = program
	p.bytes = program.Bytes()
	l.programs.keep(string(l.shape.Key), p)
	return p
}

// addUnit makes a linked program depend on a unit.
func (s *screenProgram) addUnit(unit *screenProgram) {
	s.units = append(s.units, unit)
	s.addNamesOf(unit)
}
