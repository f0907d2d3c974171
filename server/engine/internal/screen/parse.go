package screen

import (
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// This file turns the texts of a screen's expressions into programs, in three steps:
//
//  1. scan splits the texts into a shape and a list of constants. "pe < 10" and "pe < 15" have the
//     same shape, and differ only in their constants. Programs are cached by their shape.
//  2. parse builds the syntax trees. It is usually skipped if a program is cached for the shape.
//  3. compile builds the programs from the trees, unless they are linked (link.go). The method
//     complete then finishes the programs in either case.
//
// The file also has the catalogs through which the compiler resolves names.

// expressions holds the expressions of a screen, which compile to two programs. The program "picks"
// decides which subjects are returned and in what order, and runs over the whole universe. The
// program "shows" computes the output columns, usually only for the page.
//
// The fields picks and shows hold the items from which these programs are compiled, in this order:
//
//	request      picks                              shows
//	plain        condition, sort keys, definitions  columns
//	with select  condition, sort keys, definitions  references to selected columns, definitions
//	for groups   condition                          sort keys, columns
//
// A definition is a column that other items can refer to, but that yields no result itself. It has
// the flag expr.Item.Named, even if it has no name.
type expressions struct {
	parsedParams
	// shape.Constants holds the constants of the condition with its filters, the sort keys and the
	// columns, in that order.
	shape expr.Shape
	// sortsAt is the index of the first constant of the sort keys in shape.Constants.
	sortsAt int
	// columnsAt is the index of the first constant of the columns.
	columnsAt int
	// where is set if the screen has a condition or filters.
	where bool
	// sorts holds the direction of each sort key.
	sorts []rank.Direction
	// grouped is set in a request for groups. Then "picks" has only the condition, and "shows" has
	// the sort keys followed by the columns.
	grouped bool

	// picks and shows hold the items of the two programs, as listed above. The method parse sets
	// them, and also sets selected.
	picks []expr.Item
	shows []expr.Item

	// selected holds the indexes of the columns that the request lists in its field "select". It is
	// empty if the request returns all columns.
	selected []int
}

// end drops the references to the request.
func (e *expressions) end() {
	e.shape.Reset()
	e.parsedParams = parsedParams{}
	clear(e.picks)
	clear(e.shows)
}

// pickConstants returns the constants of the program "picks". They include the constants of the
// columns, because the condition and the sort keys may refer to columns.
func (e *expressions) pickConstants() []expr.Constant {
	if e.grouped {
		return e.shape.Constants[:e.sortsAt]
	}
	return e.shape.Constants
}

// showConstants returns the constants of the program "shows".
func (e *expressions) showConstants() []expr.Constant {
	if e.grouped {
		return e.shape.Constants[e.sortsAt:]
	}
	return e.shape.Constants[e.columnsAt:]
}

// scan computes the shape and the constants of a screen's expressions, without parsing them. If
// scan fails, parse or compile usually has a better error message.
func (e *expressions) scan(q *protocol.Screen, catalog screenCatalog, kind programKind) (err error) {
	e.where = hasCondition(q)
	e.sorts = e.sorts[:0]
	e.grouped = kind == groupsKind
	for i := range q.Sort {
		order := q.Sort[i].Order
		if order != protocol.Ascending && order != protocol.Descending {
			return validate.BadRequest("sort: %d is neither descending nor ascending", order)
		}
		e.sorts = append(e.sorts, rank.DirectionOf(order))
	}
	s := &e.shape
	s.Reset()
	if s.Params, err = e.paramsOf(q); err != nil {
		return err
	}
	// Everything that affects the programs, except the constants, must be part of the shape.
	s.AddNumber(int(kind))
	s.AddNumber(catalog.own)
	s.AddNumber(catalog.comparing(q).shapeNumber())
	// A condition compiles differently with notices; see expr.Item.Unknowns.
	s.AddNumber(int(boolToInt(q.Notices)))
	s.AddNumber(len(q.Select))
	for _, name := range q.Select {
		s.AddName(name)
	}
	if err := e.scanCondition(q); err != nil {
		return err
	}
	e.sortsAt = len(s.Constants)
	s.AddNumber(len(q.Sort))
	for i := range q.Sort {
		if err := s.Add(q.Sort[i].Of); err != nil {
			return expressionError(nameOfSortKey(i), err)
		}
	}
	e.columnsAt = len(s.Constants)
	for i := range q.Columns {
		if err := scanColumn(s, &q.Columns[i], catalog); err != nil {
			return expressionError(nameOfColumn(&q.Columns[i]), err)
		}
	}
	return nil
}

// scanColumn adds a column to a shape.
func scanColumn(s *expr.Shape, c *protocol.ScreenColumn, catalog screenCatalog) error {
	s.AddName(c.As)
	if c.As == "" {
		// The column is named after its exact text, constants included.
		s.AddName(c.Of)
		// An indicator's ID, such as 10k, must not be scanned as a constant.
		if _, isID := catalog.Indicator(catalog.own, c.Of); isID {
			return nil
		}
	}
	return s.Add(c.Of)
}

// parse parses all expressions of a screen that was scanned.
func (e *expressions) parse(q *protocol.Screen, catalog screenCatalog) error {
	e.picks = e.picks[:0]
	e.shows = e.shows[:0]
	e.selected = e.selected[:0]
	params, err := e.paramsOf(q)
	if err != nil {
		return err
	}
	if e.where {
		tree, err := parseCondition(q, params)
		if err != nil {
			return err
		}
		e.picks = append(e.picks, expr.Item{Tree: tree, Where: true, Unknowns: q.Notices})
	}
	for i := range q.Sort {
		tree, err := expr.Bind(q.Sort[i].Of, params)
		if err != nil {
			return expressionError(nameOfSortKey(i), err)
		}
		e.picks = append(e.picks, expr.Item{Tree: tree, Key: true})
	}
	for i := range q.Columns {
		item, err := parseColumn(&q.Columns[i], catalog, params)
		if err != nil {
			return expressionError(nameOfColumn(&q.Columns[i]), err)
		}
		e.shows = append(e.shows, item)
		// The condition and the sort keys may refer to a column that has a name, and a filter may
		// refer to any column. Add such a column to e.picks as a definition.
		if item.As != "" || len(q.Filters) > 0 {
			item.Named = true
			e.picks = append(e.picks, item)
		}
	}
	if err := e.checkColumns(q); err != nil {
		return err
	}
	if e.grouped {
		e.convertToGroups()
	} else if len(q.Select) > 0 {
		return e.selectColumns(q)
	}
	return nil
}

// parseColumn parses a column. There are three cases for a column that the request does not name:
//
//   - The ID of an indicator, such as 10k, is not parsed. It need not be a valid expression.
//   - A single name, such as close, gives an item without a name of its own.
//   - Any other expression, such as close * 2, gets its text as its name.
func parseColumn(c *protocol.ScreenColumn, catalog screenCatalog, params expr.Params) (expr.Item, error) {
	if c.As == "" {
		if _, ok := catalog.Indicator(catalog.own, c.Of); ok {
			return expr.Item{Tree: expr.IndicatorTree(c.Of)}, nil
		}
	}
	tree, err := expr.Bind(c.Of, params)
	// An output column may call ahead(), which the flag Future allows.
	item := expr.Item{Tree: tree, As: c.As, Future: true}
	if err == nil && !tree.IsName() {
		item.As = columnName(c)
	}
	return item, err
}

// firstKey returns the index of the first sort key in e.picks, where the sort keys follow the
// condition.
func (e *expressions) firstKey() int {
	if e.where {
		return 1
	}
	return 0
}

// checkColumns rejects two columns with the same name.
func (e *expressions) checkColumns(q *protocol.Screen) error {
	seen := make(map[string]bool, len(q.Columns))
	for i := range q.Columns {
		name := columnName(&q.Columns[i])
		if seen[name] {
			return validate.BadRequest("columns: %q appears twice", name)
		}
		seen[name] = true
	}
	return nil
}

// columnName returns the name of a column in the result.
func columnName(c *protocol.ScreenColumn) string {
	if c.As != "" {
		return c.As
	}
	return c.Of
}

// nameOfSortKey returns the name that messages use for sort key i.
func nameOfSortKey(i int) string { return fmt.Sprintf("sort key %d", i+1) }

// nameOfColumn returns the name that messages use for a column.
func nameOfColumn(c *protocol.ScreenColumn) string { return fmt.Sprintf("column %.80q", columnName(c)) }

// expressionError returns a bad-request error that prefixes err with the place of its expression in
// the request, such as "where" or "sort key 1".
func expressionError(place string, err error) error { return model.ExpressionError(place, err) }

// parseTopPer validates top_per and returns the key that it groups by, or nil if top_per is not
// given.
func (e *expressions) parseTopPer(top *protocol.TopPer, catalog screenCatalog) (*expr.GroupKey, error) {
	switch {
	case top.By == "" && top.Limit == 0:
		return nil, nil
	case top.By == "":
		return nil, validate.BadRequest(`top_per.by: tag("industry"), category or status is required`)
	case top.Limit < 1 || top.Limit > protocol.MaxLimit:
		return nil, validate.BadRequest("top_per.limit: found %d, expected 1 to %d", top.Limit, protocol.MaxLimit)
	}
	key, err := expr.ParseGroup(catalog, top.By, e.shape.Params)
	if err != nil {
		return nil, expressionError("top_per.by", err)
	}
	return &key, nil
}

// locateError prefixes a compile error with the name of the expression that caused it. The
// parameter items is the list that was compiled.
func (e *expressions) locateError(items []expr.Item, err error) error {
	var exprErr *expr.Error
	if !errors.As(err, &exprErr) {
		return err
	}
	item := &items[exprErr.Item]
	// The two lists never share memory, so the address of the first item tells which was compiled.
	itemsAreShows := len(e.shows) > 0 && &items[0] == &e.shows[0]
	switch {
	case item.Where:
		return expressionError("where", err)
	case e.grouped && exprErr.Item < len(e.sorts):
		// In a request for groups, the sort keys are at the front of e.shows.
		return expressionError(nameOfSortKey(exprErr.Item), err)
	case item.As != "" || item.Named || itemsAreShows:
		// The item is a column: a definition in e.picks, or any remaining item of e.shows.
		return expressionError(nameOfColumn(&protocol.ScreenColumn{As: item.As, Of: item.Tree.Text()}), err)
	}
	// Any other item is a sort key in e.picks.
	return expressionError(nameOfSortKey(exprErr.Item-e.firstKey()), err)
}

// screenCatalog implements expr.Catalog: it resolves the names in expressions against a root. own
// is the slot of the request's table.
type screenCatalog struct {
	root *model.Root
	own  int
}

// Table implements expr.Catalog, as do the following methods.
func (s screenCatalog) Table(name string) (expr.Table, bool) {
	return s.root.Catalog().TableOf(s.own, name)
}

func (s screenCatalog) Tables() iter.Seq[string] { return s.root.Catalog().TableNames() }

func (s screenCatalog) Indicator(slot int, name string) (expr.Indicator, bool) {
	return s.root.Catalog().Operand(slot, name)
}

func (s screenCatalog) FormulaFault(slot int, name string) error {
	catalog := s.root.Catalog()
	if column, ok := catalog.Readable(slot).Column(name); ok && catalog.IsFormula(slot, column) {
		return catalog.Formula(slot, column).Err
	}
	return nil
}

func (s screenCatalog) Indicators(slot int) iter.Seq[string] {
	return slices.Values(s.root.Catalog().Readable(slot).All())
}

// HasTagKind reports whether any subject has or had a tag of this kind. The search usually ends at
// the first subject. A screen may be saved before any subjects exist, so in that case every kind is
// accepted (see model.Root.AwaitsSubjects).
func (s screenCatalog) HasTagKind(kind string) bool {
	for found := range s.allTagKinds() {
		if found == kind {
			return true
		}
	}
	return s.root.AwaitsSubjects()
}

// TagKinds returns the kinds that an error may suggest.
func (s screenCatalog) TagKinds() iter.Seq[string] {
	if !s.root.SuggestsNames() {
		return slices.Values([]string(nil))
	}
	return s.allTagKinds()
}

// allTagKinds returns the kinds of all current and past tags. It may yield a kind more than once.
func (s screenCatalog) allTagKinds() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, n := range s.root.AllSubjects() {
			tags := s.root.Subject(n).Tags
			for i := range tags {
				repeatsKind := i > 0 && tags[i].Kind == tags[i-1].Kind
				if !repeatsKind && !yield(tags[i].Kind) {
					return
				}
			}
		}
		for _, kind := range s.root.PastKinds() {
			if !yield(kind) {
				return
			}
		}
	}
}

// HasSubject reports whether a key names a subject. Like HasTagKind, it accepts every key for a
// screen that is saved before any subjects exist.
func (s screenCatalog) HasSubject(key string) bool {
	_, ok := s.root.Resolve(key)
	return ok || s.root.AwaitsSubjects()
}

// lacksAnySubject reports whether any of some keys names no subject.
func (s screenCatalog) lacksAnySubject(keys []string) bool {
	return slices.ContainsFunc(keys, func(key string) bool { return !s.HasSubject(key) })
}

func (s screenCatalog) SubjectsNear(key string) iter.Seq[string] { return s.root.KeysNear(key) }

// recordingCatalog is a catalog that records which tag kinds and which subjects the compiler looks
// up. A cached program is valid only while these tag kinds and subjects exist.
type recordingCatalog struct {
	comparingCatalog
	kinds, subjects *[]string
}

func (r recordingCatalog) HasSubject(key string) bool {
	addName(r.subjects, key)
	return r.screenCatalog.HasSubject(key)
}

func (r recordingCatalog) HasTagKind(kind string) bool {
	addName(r.kinds, kind)
	return r.screenCatalog.HasTagKind(kind)
}

// addName adds a copy of a name to a list, unless the list already contains the name.
func addName(list *[]string, name string) {
	if !slices.Contains(*list, name) {
		*list = append(*list, strings.Clone(name))
	}
}

// compile compiles the parsed expressions as a whole, without linking.
func (e *expressions) compile(q *protocol.Screen, catalog screenCatalog) (*screenProgram, error) {
	p := catalog.newProgram()
	recording := recordingCatalog{catalog.comparing(q), &p.kinds, &p.subjects}
	err := e.checkReferences(q, catalog)
	if err != nil {
		return nil, err
	}
	if p.picks, err = expr.Compile(recording, e.picks); err != nil {
		return nil, e.locateError(e.picks, err)
	}
	if p.shows, err = expr.Compile(recording, e.shows); err != nil {
		return nil, e.locateError(e.shows, err)
	}
	return p, nil
}

// complete finishes a compiled or linked program. It rejects a sort key that is a condition, and
// sets the program's size, the formats of its columns, the function that lists what it reads, and
// the flows whose spans matter.
func (e *expressions) complete(p *screenProgram, catalog screenCatalog) error {
	p.bytes = p.picks.Bytes() + p.shows.Bytes()
	p.formats = e.resultFormats(catalog)
	for i := range e.sorts {
		typ := p.typeOfKey(e, i)
		if typ == expr.Condition {
			return validate.BadRequest("%s: found %s, expected a number, a text or a date", nameOfSortKey(i), typ)
		}
	}
	p.reads = sync.OnceValue(func() *model.Reads {
		reads := new(model.Reads)
		reads.AddInputs(p.catalog, p.picks.Inputs())
		reads.AddInputs(p.catalog, p.shows.Inputs())
		return reads
	})
	return e.findSpans(p, catalog)
}

// nameOfItem returns the name that messages use for item i. The items are the condition, the sort
// keys and the columns, in that order.
func (e *expressions) nameOfItem(i int) string {
	first := e.firstKey()
	switch {
	case i < first:
		return "where"
	case i < first+len(e.sorts):
		return nameOfSortKey(i - first)
	default:
		item := &e.shows[i-first-len(e.sorts)]
		return nameOfColumn(&protocol.ScreenColumn{As: item.As, Of: item.Tree.Text()})
	}
}
