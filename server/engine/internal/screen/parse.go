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
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// expressions is the expressions of a screen. They go into two programs: one decides which subjects
// are answered and in what order, and is run over the universe; the other computes the columns,
// mostly of the page only.
type expressions struct {
	parsedParams
	shape     expr.Shape
	sortsAt   int // the first constant of the sort keys
	columnsAt int // and of the columns
	where     bool
	sorts     []rank.Direction
	// grouped: the second program has the sort keys, and then the columns, of groups; the first one
	// has the condition alone.
	grouped bool

	// They are parsed where no program is kept.
	picks []expr.Item // the condition, the sort keys, and the columns that both may name
	shows []expr.Item // the columns, after a reference to each selected one

	selected []int // the positions of the columns of Select
}

func (e *expressions) end() {
	e.shape.Reset()
	e.parsedParams = parsedParams{}
	clear(e.picks)
	clear(e.shows)
}

// pickConstants returns the constants of the first program, and shown those of the second.
func (e *expressions) pickConstants() []expr.Constant {
	if e.grouped {
		return e.shape.Constants[:e.sortsAt]
	}
	return e.shape.Constants
}

func (e *expressions) showConstants() []expr.Constant {
	if e.grouped {
		return e.shape.Constants[e.sortsAt:]
	}
	return e.shape.Constants[e.columnsAt:]
}

// scan finds the shape of a screen's expressions. Where it returns an error parse or compile mostly
// has a better one.
func (e *expressions) scan(q *protocol.Screen, names screenCatalog, kind programKind) (err error) {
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
	s.AddNumber(int(kind))
	s.AddNumber(names.own)
	s.AddNumber(int(boolToInt(q.Notices))) // see expr.Item.Unknowns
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
			return atExpression(nameOfKey(i), err)
		}
	}
	e.columnsAt = len(s.Constants)
	for i := range q.Columns {
		if err := scanColumn(s, &q.Columns[i], names); err != nil {
			return atExpression(nameOfColumn(&q.Columns[i]), err)
		}
	}
	return nil
}

// scanColumn adds a column to a shape.
func scanColumn(s *expr.Shape, c *protocol.ScreenColumn, names screenCatalog) error {
	s.AddName(c.As)
	if c.As == "" {
		s.AddName(c.Of)
		if _, isID := names.Indicator(names.own, c.Of); isID { // such as 10k, which is no constant
			return nil
		}
	}
	return s.Add(c.Of)
}

// parse parses all expressions of a screen that was scanned.
func (e *expressions) parse(q *protocol.Screen, names screenCatalog) error {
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
			return atExpression(nameOfKey(i), err)
		}
		e.picks = append(e.picks, expr.Item{Tree: tree, Key: true})
	}
	for i := range q.Columns {
		item, err := parseColumn(&q.Columns[i], names, params)
		if err != nil {
			return atExpression(nameOfColumn(&q.Columns[i]), err)
		}
		e.shows = append(e.shows, item)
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

// parseColumn parses a column. An expression without a name is named after its text.
func parseColumn(c *protocol.ScreenColumn, names screenCatalog, params expr.Params) (expr.Item, error) {
	if c.As == "" {
		if _, ok := names.Indicator(names.own, c.Of); ok {
			return expr.Item{Tree: expr.IndicatorTree(c.Of)}, nil
		}
	}
	tree, err := expr.Bind(c.Of, params)
	item := expr.Item{Tree: tree, As: c.As, Future: true}
	if err == nil && !tree.IsName() {
		item.As = columnName(c)
	}
	return item, err
}

// firstKey returns the item of picks that is the first sort key.
func (e *expressions) firstKey() int {
	if e.where {
		return 1
	}
	return 0
}

// checkColumns refuses two columns of one name.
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

// columnName returns the name of a column in the answer.
func columnName(c *protocol.ScreenColumn) string {
	if c.As != "" {
		return c.As
	}
	return c.Of
}

func nameOfKey(i int) string { return fmt.Sprintf("sort key %d", i+1) }

func nameOfColumn(c *protocol.ScreenColumn) string { return fmt.Sprintf("column %.80q", columnName(c)) }

// atExpression returns the error of an expression, which names the column of its text, with where
// the expression stands.
func atExpression(where string, err error) error { return validate.BadRequest("%s: %v", where, err) }

// groupOf returns what top_per groups by; nil = nothing.
func (e *expressions) groupOf(top *protocol.TopPer, names screenCatalog) (*expr.GroupKey, error) {
	switch {
	case top.By == "" && top.Limit == 0:
		return nil, nil
	case top.By == "":
		return nil, validate.BadRequest(`top_per.by: tag("industry"), category or status is required`)
	case top.Limit < 1 || top.Limit > protocol.MaxLimit:
		return nil, validate.BadRequest("top_per.limit: found %d, expected 1 to %d", top.Limit, protocol.MaxLimit)
	}
	key, err := expr.ParseGroup(names, top.By, e.shape.Params)
	if err != nil {
		return nil, atExpression("top_per.by", err)
	}
	return &key, nil
}

// locateError names the expression of picks or shows that an error of compiling is about.
func (e *expressions) locateError(items []expr.Item, err error) error {
	var of *expr.Error
	if !errors.As(err, &of) {
		return err
	}
	switch item := &items[of.Item]; {
	case item.Where:
		return atExpression("where", err)
	case e.grouped && of.Item < len(e.sorts):
		return atExpression(nameOfKey(of.Item), err)
	case item.As != "" || item.Named || len(e.shows) > 0 && &items[0] == &e.shows[0]:
		return atExpression(nameOfColumn(&protocol.ScreenColumn{As: item.As, Of: item.Tree.Text()}), err)
	}
	return atExpression(nameOfKey(of.Item-e.firstKey()), err)
}

// screenCatalog is the tables of a root as expressions name them. own is the slot of the question's
// table.
type screenCatalog struct {
	root *model.Root
	own  int
}

// Table implements expr.Catalog, as what follows does.
func (s screenCatalog) Table(name string) (expr.Table, bool) {
	return s.root.Catalog().TableOf(s.own, name)
}

func (s screenCatalog) Tables() iter.Seq[string] { return s.root.Catalog().TableNames() }

func (s screenCatalog) Indicator(slot int, name string) (expr.Indicator, bool) {
	return s.root.Catalog().Operand(slot, name)
}

func (s screenCatalog) Indicators(slot int) iter.Seq[string] {
	return slices.Values(s.root.Catalog().Readable(slot).All())
}

// HasTagKind looks for a subject that has such a tag, which is mostly the first.
func (s screenCatalog) HasTagKind(kind string) bool {
	for found := range s.TagKinds() {
		if found == kind {
			return true
		}
	}
	return s.root.AwaitsSubjects()
}

// TagKinds returns the kinds of all tags, some of them repeatedly.
func (s screenCatalog) TagKinds() iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, n := range s.root.AllSubjects() {
			tags := s.root.Subject(n).Tags
			for i := range tags {
				if (i == 0 || tags[i].Kind != tags[i-1].Kind) && !yield(tags[i].Kind) {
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

func (s screenCatalog) HasSubject(key string) bool {
	_, ok := s.root.Find(key)
	return ok || s.root.AwaitsSubjects()
}

func (s screenCatalog) SubjectsNear(key string) iter.Seq[string] { return s.root.KeysNear(key) }

// recordingCatalog is a catalog that notes which kinds of tags and which subjects are asked for.
type recordingCatalog struct {
	screenCatalog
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

// addName adds a copy of a name to a list that lacks it.
func addName(list *[]string, name string) {
	if !slices.Contains(*list, name) {
		*list = append(*list, strings.Clone(name))
	}
}

// compile compiles the expressions together.
func (e *expressions) compile(q *protocol.Screen, names screenCatalog) (*screenProgram, error) {
	p := &screenProgram{catalog: names.root.Catalog()}
	catalog := recordingCatalog{names, &p.kinds, &p.subjects}
	err := e.checkReferences(q, names)
	if err != nil {
		return nil, err
	}
	if p.picks, err = expr.Compile(catalog, e.picks); err != nil {
		return nil, e.locateError(e.picks, err)
	}
	if p.shows, err = expr.Compile(catalog, e.shows); err != nil {
		return nil, e.locateError(e.shows, err)
	}
	return p, nil
}

// complete checks the programs of the expressions, and adds what follows from them.
func (e *expressions) complete(p *screenProgram, names screenCatalog) error {
	p.bytes = p.picks.Bytes() + p.shows.Bytes()
	p.formats = e.resultFormats(names)
	for i := range e.sorts {
		typ := p.typeOfKey(e, i)
		if typ == expr.Condition {
			return validate.BadRequest("%s: found %s, expected a number, a text or a date", nameOfKey(i), typ)
		}
	}
	p.reads = sync.OnceValue(func() *model.Reads {
		reads := new(model.Reads)
		reads.AddInputs(p.catalog, p.picks.Inputs())
		reads.AddInputs(p.catalog, p.shows.Inputs())
		return reads
	})
	return nil
}

// nameOfItem returns where an expression stands, of the condition, the sort keys and the columns.
func (e *expressions) nameOfItem(i int) string {
	switch first := e.firstKey(); {
	case i < first:
		return "where"
	case i < first+len(e.sorts):
		return nameOfKey(i - first)
	default:
		item := &e.shows[i-first-len(e.sorts)]
		return nameOfColumn(&protocol.ScreenColumn{As: item.As, Of: item.Tree.Text()})
	}
}
