package oracle

import (
	"cmp"
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/test/oracle/screen"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Screen answers a screen: it describes every subject of the universe to package screen, and asks
// that for each expression, subject by subject (docs/reference/queries.md).
func (m *Model) Screen(q *protocol.Screen, r *protocol.ScreenResult) error {
	s, _, err := m.ask(q, func(*check, *screened) {})
	if err != nil {
		return err
	}
	*r = protocol.ScreenResult{Applied: m.applied}
	s.answer(r)
	r.Renamed = m.renamedInScreen(q, r)
	return nil
}

// ask checks a screen and describes its universe; keys are those of its subjects, whether they have
// reports or not.
func (m *Model) ask(q *protocol.Screen, more func(c *check, s *screened)) (s *screened, keys []string, err error) {
	q = m.withCurrentKeys(q)
	var c check
	c.page(q.Offset, q.Limit, protocol.MaxLimit)
	c.instant("at", q.At)
	c.instant("known_at", q.KnownAt)
	keys = c.universe(m, q, m.universeAt(q))
	s = &screened{model: m, table: c.table(m, q.Table), q: q, purpose: m.Purpose, types: q.ReportTypes, day: m.universeAt(q)}
	if s.table != nil {
		s.parse(&c)
		s.checkAllSpans(&c)
		more(&c, s)
	}
	if err := c.err(); err != nil {
		return nil, nil, err
	}
	s.describe(keys)
	s.narrow()
	return s, keys, nil
}

// universe returns the keys of the subjects that a screen is asked of, by their attributes at a
// time.
func (c *check) universe(m *Model, q *protocol.Screen, at int64) []string {
	given := 0
	for _, is := range []bool{q.Topic != "", len(q.Subjects) > 0, q.Selection != protocol.Selection{}} {
		if is {
			given++
		}
	}
	c.badIf(given > 1, "more than one universe")
	switch {
	case q.Topic != "":
		c.topicExists(m, q.Topic)
		return m.subjectsOfTopic(q.Topic, at)
	case len(q.Subjects) > 0:
		return m.visibleWhere(at, func(s *protocol.Subject) bool { return slices.Contains(q.Subjects, s.Key) })
	case given > 0:
		return c.selection(m, &q.Selection, at)
	}
	return m.visibleWhere(at, func(*protocol.Subject) bool { return true })
}

// universeAt returns the time whose attributes of subjects a screen sees.
func (m *Model) universeAt(q *protocol.Screen) int64 {
	if q.Today {
		return m.moment(m.today(m.tableNamed(q.Table)))
	}
	return endOfDay(m.dateOf(q, m.Purpose)).Seconds
}

// screened is a screen under way.
type screened struct {
	model *Model
	table *protocol.Table
	q     *protocol.Screen
	types []string       // of the reports that count in table
	span  protocol.Range // likewise, of a ranking with a condition
	day   int64          // whose attributes of subjects count

	purpose Purpose
	// leavesOut is set if the screen finds the universe of a ranking, and not its condition.
	leavesOut bool
	step      narrowing // It is set in the screen of a step.

	where *screen.Expression
	among *screen.Expression
	sorts []*screen.Expression
	shows []*screen.Expression
	// usesUniverse is set if any expression has a function of the universe.
	usesUniverse bool

	world     *screen.World
	described map[string]*screen.Subject
	excluded  map[*screen.Subject]exclusion
	ranked    []string                     // the subjects of a ranking with a condition
	sections  map[sectionKey]*screen.World // shared with the screens of other days
	ages      map[uint32]*tableAges        // by the number of the table
}

// exclusion is the option that removed a subject from the universe.
type exclusion struct {
	option    string
	condition *screen.Expression
	world     *screen.World // in which the condition was evaluated
}

// parse parses and checks every expression.
func (s *screened) parse(c *check) {
	s.openWorld()
	s.parseColumns(c)
	if s.q.Where != "" {
		s.where = s.readSelecting(c, s.q.Where)
	}
	if s.q.Among != "" {
		s.among = s.readSelecting(c, s.q.Among)
	}
	for _, key := range s.q.Sort {
		c.badIf(key.Order != protocol.Descending && key.Order != protocol.Ascending, "unknown order %d", key.Order)
		s.sorts = append(s.sorts, s.readSelecting(c, key.Of))
	}
	_, isSpan := screen.DayBefore(0, s.q.Fresh)
	c.badIf(s.q.Fresh != "" && s.q.Fresh != "none" && !isSpan, "fresh %q", s.q.Fresh)
	top := s.q.TopPer
	c.badIf((top.By == "") != (top.Limit == 0) || top.Limit < 0 || top.Limit > protocol.MaxLimit, "top_per %+v", top)
	if top.By != "" {
		c.badIf(top.By != "category" && top.By != "status" && !strings.HasPrefix(top.By, "tag("), "top_per by %s", top.By)
		usesUniverse := s.usesUniverse
		s.read(c, "count(by = "+top.By+")")
		s.usesUniverse = usesUniverse // The call above only checks the grouping.
	}
}

// parseColumns parses the columns. A named one becomes known after its own expression; one without
// a name may refer to any other.
func (s *screened) parseColumns(c *check) {
	s.shows = make([]*screen.Expression, len(s.q.Columns))
	columns := s.namedAfterText(s.q.Columns)
	for i, column := range columns {
		if column.As == "" {
			continue
		}
		c.badIf(columnNamed(s.table, column.As) >= 0 || screen.IsAttribute(column.As) && column.As != "at", "the name %q is taken", column.As)
		_, twice := s.world.Columns[column.As]
		if s.shows[i] = s.read(c, column.Of); s.shows[i] != nil && !twice {
			s.world.Columns[column.As] = column.Of
		}
	}
	seen := map[string]bool{}
	for i, column := range columns {
		name := cmp.Or(column.As, column.Of)
		c.badIf(seen[name], "column %q twice", name)
		if seen[name] = true; column.As != "" {
			continue
		}
		if columnNamed(s.table, name) >= 0 {
			name = "`" + strings.ReplaceAll(name, "`", "``") + "`"
		}
		s.shows[i] = s.read(c, name)
	}
}

// namedAfterText gives each expression without a name its text as the name.
func (s *screened) namedAfterText(columns []protocol.ScreenColumn) (named []protocol.ScreenColumn) {
	for _, column := range columns {
		if x, err := screen.Parse(column.Of); err == nil && !x.IsName() && columnNamed(s.table, column.Of) < 0 {
			column.As = cmp.Or(column.As, column.Of)
		}
		named = append(named, column)
	}
	return named
}

// read parses an expression and checks it against the catalog. It returns nil if it is rejected.
func (s *screened) read(c *check, text string) *screen.Expression {
	x, err := screen.Parse(text)
	if err != nil {
		c.bad("%v", err)
		return nil
	}
	if s.model.rounding != nil && x.MayExceedSteps() {
		s.model.rounding.MayExceedSteps = true
	}
	for _, name := range x.Names() {
		if !s.knows(&name) {
			c.bad("unknown %+v", name)
			return nil
		}
	}
	if err := s.world.Check(x); err != nil {
		c.bad("%v", err)
		return nil
	}
	s.usesUniverse = s.usesUniverse || s.world.UsesUniverse(x)
	return x
}

// readSelecting is read for an expression that is not an output column.
func (s *screened) readSelecting(c *check, text string) *screen.Expression {
	x := s.read(c, text)
	c.badIf(x != nil && s.world.LooksAhead(x), "ahead outside of an output column")
	return x
}

// knows reports whether a name exists.
func (s *screened) knows(name *screen.Name) bool {
	if name.Tag {
		return s.model.existed(func(o *protocol.Subject) bool { return carries(o, protocol.Tag{Kind: name.Name}) })
	}
	t := s.table
	if name.Table != "" {
		t = s.model.tableNamed(name.Table)
	} else if _, isColumn := s.world.Columns[name.Name]; !name.Exact && (isColumn || screen.IsAttribute(name.Name)) {
		return true
	}
	return t != nil && columnNamed(t, name.Name) >= 0
}

// narrow removes overdue subjects, delisted subjects, those that fail a span of fresh, and those
// that fail among, in this order.
func (s *screened) narrow() {
	s.excluded = map[*screen.Subject]exclusion{}
	tooOld := func(of *screen.Subject) (*screen.Expression, bool) {
		first := s.firstFreshDay(of)
		return screen.ReportedSince(first), of.History("", screen.Uncut)[0].Day < first
	}
	if s.q.Fresh == "" {
		s.exclude("fresh", tooOld)
	}
	s.exclude("fresh", func(of *screen.Subject) (*screen.Expression, bool) {
		return isListed, s.leavesAsDelisted(of.Texts["subject"])
	})
	if s.q.Fresh != "" {
		s.exclude("fresh", tooOld)
	}
	if s.among != nil {
		s.exclude("among", func(of *screen.Subject) (*screen.Expression, bool) {
			return s.among, s.judge(s.world).Key(s.among, of) != true
		})
		s.world.OnDay = s.onDay(s.among)
	}
}

// isListed is the condition that an explanation shows for a delisted subject.
var isListed, _ = screen.Parse(`lower(status) != "delisted"`)

// exclude removes the subjects that leave by a rule. The rule also returns the condition that
// explains its verdict.
func (s *screened) exclude(option string, rule func(*screen.Subject) (condition *screen.Expression, leaves bool)) {
	s.world = s.world.Among(slices.DeleteFunc(slices.Clone(s.world.Subjects), func(of *screen.Subject) bool {
		condition, leaves := rule(of)
		if leaves {
			s.excluded[of] = exclusion{option, condition, s.world}
		}
		return leaves
	}))
}

func (s *screened) judge(w *screen.World) screen.Evaluator {
	return screen.Evaluator{World: w, Mistake: s.model.Mistake}
}
