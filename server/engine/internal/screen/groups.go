package screen

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/rank"
)

// groupMembers is the subjects of groups, each once for each of its groups.
type groupMembers struct {
	numbers []uint32
	groups  []int32
	names   []string // of the groups, in order
	byName  map[string]int32
	total   int // len(numbers), summed over all shards
}

// convertToGroups makes the expressions of a screen those of groups.
func (e *expressions) convertToGroups() {
	first := e.firstKey()
	last := e.firstKey() + len(e.sorts)
	e.shows = slices.Concat(e.picks[first:last], e.shows)
	for i := range e.shows {
		e.shows[i].Grouped = true
	}
	clear(e.picks[first:])
	e.picks = e.picks[:first]
}

// keepMatches restricts the universe to the subjects that satisfy the condition.
func (s *Session) keepMatches(m *expr.Machine, r *protocol.GroupList) error {
	var matches []uint32
	s.audit.begin()
	err := m.Finish(&s.universe, func(_ int, results *expr.Results) error {
		passed := results.Members
		r.Universe += countBits(&passed)
		if s.compiler.where {
			passed = results.Passed(0)
		}
		if s.universe.request.Notices {
			s.audit.add(&s.universe.block, results.Members, passed)
			s.noteMissing(results.Members, passed, results)
		}
		matches = s.universe.block.AppendNumbers(matches, passed)
		return nil
	})
	r.Total = len(matches)
	if err == nil {
		err = s.universe.reader.Failure()
	}
	s.universe.members.restrict(matches)
	return err
}

// add adds a subject to a group.
func (g *groupMembers) add(number uint32, name string) {
	n, known := g.byName[name]
	if !known {
		n = int32(len(g.names))
		name = strings.Clone(name) // it may be a literal of the request
		g.byName[name] = n
		g.names = append(g.names, name)
	}
	g.numbers = append(g.numbers, number)
	g.groups = append(g.groups, n)
}

// order numbers the groups of byName, which may have gained those of other shards, in the order of
// their names, or of the numbers that these spell.
func (g *groupMembers) order(numeric bool) {
	names := slices.Collect(maps.Keys(g.byName))
	values := map[string]float64{}
	for i := 0; numeric && i < len(names); i++ {
		values[names[i]], _ = strconv.ParseFloat(names[i], 64) // numberName has formatted it
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(values[a], values[b]), cmp.Compare(a, b)) })
	for place, name := range names {
		g.byName[name] = int32(place)
	}
	places := make([]int32, len(g.names)) // of this node's groups, by their numbers so far
	for n, name := range g.names {
		places[n] = g.byName[name]
	}
	for i, n := range g.groups {
		g.groups[i] = places[n]
	}
	g.names = names
}

// prepareGroups makes the members of groups the universe, and returns room for the sort keys and
// columns of all groups.
func (s *Session) prepareGroups(p *expr.Program, q *protocol.Groups, of *groupMembers) ([]protocol.ScreenValues, error) {
	values := make([]protocol.ScreenValues, len(q.Sort)+len(q.Columns))
	if err := s.universe.budget.checkSize(len(of.names), len(values)); err != nil {
		return nil, err
	}
	for i := range values {
		name := "" // sort keys are not shown
		if i >= len(q.Sort) {
			name = columnName(&q.Columns[i-len(q.Sort)])
		}
		prepareColumn(&values[i], name, p.Type(i), len(of.names))
	}
	s.universe.members.partitionList(of.numbers)
	s.universe.members.groups = of.groups
	return values, nil
}

// fill fills in the values of the groups that have a member on this node, and returns which
// these are.
func (g *groupMembers) fill(m *expr.Machine, u expr.Universe, values []protocol.ScreenValues) ([]bool, error) {
	seen := make([]bool, len(g.names))
	err := m.Finish(u, func(block int, results *expr.Results) error {
		for i, group := range g.groups[block*expr.BlockSize:][:results.Len] {
			if !seen[group] {
				seen[group] = true
				fillColumns(values, int(group), results, i)
			}
		}
		return nil
	})
	return seen, err
}

// rank fills in the page from the values of all groups.
func (g *groupMembers) rank(sorts []rank.Direction, page rank.Page, values []protocol.ScreenValues, r *protocol.GroupList) {
	order := make([]int32, len(g.names))
	for i := range order {
		order[i] = int32(i)
	}
	keys := make([][]uint64, len(sorts))
	for i, direction := range sorts {
		keys[i] = sortKeys(&values[i], direction, len(order))
	}
	slices.SortStableFunc(order, func(a, b int32) int {
		for _, key := range keys {
			if c := cmp.Compare(key[a], key[b]); c != 0 {
				return c
			}
		}
		return 0
	})
	order = rank.Cut(page, order)
	for _, group := range order {
		r.Names = append(r.Names, g.names[group])
	}
	r.Columns = values[len(sorts):]
	for i := range r.Columns {
		pickRows(&r.Columns[i], order)
	}
}

// sortKeys returns the sort keys of the rows of a column.
func sortKeys(c *protocol.ScreenValues, direction rank.Direction, rows int) []uint64 {
	keys := make([]uint64, rows)
	if c.Type != protocol.ValueText {
		for i, v := range c.Numbers {
			keys[i] = direction.OfValue(v)
		}
		return keys
	}
	items := make([]rank.Item, rows)
	direction.Texts(items, c.Texts)
	for i := range items {
		keys[i] = items[i].Key
	}
	return keys
}

// pickRows leaves some rows in a column, in their order.
func pickRows(c *protocol.ScreenValues, rows []int32) {
	all := *c
	c.Numbers = nil
	c.Texts = nil
	c.Sets = nil
	for _, row := range rows {
		switch c.Type {
		case protocol.ValueText:
			c.Texts = append(c.Texts, all.Texts[row])
		case protocol.ValueSet:
			c.Sets = append(c.Sets, all.Sets[row])
		default:
			c.Numbers = append(c.Numbers, all.Numbers[row])
		}
	}
}
