package screen

import (
	"cmp"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/rank"
)

// This file computes the rows of a request for groups, after grouping.go has assigned the matches
// to groups. Plan.Groups drives the steps.
//
// The sort keys and the columns of such a request are functions of the universe, evaluated
// separately for each group. The universe becomes a list in which a subject appears once for each
// of its groups, and an ordinary program runs over that list. All members of a group get the same
// values, so the values of any one member are the group's row.

// groupMembers lists which subjects belong to which groups. A subject appears once for each of its
// groups.
type groupMembers struct {
	// numbers and groups are parallel: subject numbers[i] belongs to group groups[i].
	numbers []uint32
	groups  []int32
	// names is indexed by group number, and byName is its inverse.
	names  []string
	byName map[string]int32
	// total is the sum of len(numbers) over all shards.
	total int
}

// convertToGroups rearranges the parsed expressions of a screen for a request for groups. The sort
// keys order groups instead of subjects, so they move from e.picks, which is evaluated for
// subjects, to the front of e.shows, which is evaluated for groups. Only the condition stays in
// e.picks.
func (e *expressions) convertToGroups() {
	first := e.firstKey()
	end := e.firstKey() + len(e.sorts)
	e.shows = slices.Concat(e.picks[first:end], e.shows)
	for i := range e.shows {
		e.shows[i].Grouped = true
	}
	clear(e.picks[first:])
	e.picks = e.picks[:first]
}

// keepMatches restricts the universe to the subjects that satisfy the condition. It counts the
// members in r.Universe, and the matches in r.Total.
func (s *Session) keepMatches(m *expr.Machine, r *protocol.GroupList) error {
	u := &s.universe
	var matches []uint32
	s.audit.begin()
	err := m.Finish(u, func(_ int, results *expr.Results) error {
		// Without a condition, all members pass.
		passed := results.Members
		r.Universe += countBits(&results.Members)
		if s.compiler.where {
			passed = results.Passed(0)
		}
		if u.request.Notices {
			s.audit.add(&u.block, results.Members, passed)
			s.noteMissing(results.Members, passed, results)
		}
		matches = u.block.AppendNumbers(matches, passed)
		return nil
	})
	r.Total = len(matches)
	if err == nil {
		err = u.reader.Failure()
	}
	u.members.restrict(matches)
	return err
}

// add adds a subject to a group, and creates the group if its name is new. The paired assignments
// keep add small enough to be inlined.
func (g *groupMembers) add(subject uint32, name string) {
	group, exists := g.byName[name]
	if !exists {
		// The name may be a literal that points into the request's buffer.
		group, name = int32(len(g.names)), strings.Clone(name)
		g.byName[name], g.names = group, append(g.names, name)
	}
	g.numbers, g.groups = append(g.numbers, subject), append(g.groups, group)
}

// order renumbers the groups in the order of their names, or in numeric order if numeric is set. On
// shards, a stage has added the names of all other shards to byName, so all shards arrive at the
// same numbers.
func (g *groupMembers) order(numeric bool) {
	names := slices.Collect(maps.Keys(g.byName))
	// If the names are not numeric, all values are 0, and so the names decide the order.
	values := map[string]float64{}
	if numeric {
		for _, name := range names {
			// Parsing cannot fail, because numberName has formatted the name.
			values[name], _ = strconv.ParseFloat(name, 64)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(cmp.Compare(values[a], values[b]), cmp.Compare(a, b)) })
	for newNumber, name := range names {
		g.byName[name] = int32(newNumber)
	}
	// newNumbers maps the old number of each of this node's groups to its new number.
	newNumbers := make([]int32, len(g.names))
	for n, name := range g.names {
		newNumbers[n] = g.byName[name]
	}
	for i, n := range g.groups {
		g.groups[i] = newNumbers[n]
	}
	g.names = names
}

// prepareGroups makes the members of the groups the universe, with one entry for each pair of a
// subject and a group. It returns empty columns for the sort keys and the output columns, with one
// row for each group.
func (s *Session) prepareGroups(p *expr.Program, q *protocol.Groups,
	groups *groupMembers) ([]protocol.ScreenValues, error) {
	values := make([]protocol.ScreenValues, len(q.Sort)+len(q.Columns))
	if err := s.universe.budget.checkSize(len(groups.names), len(values)); err != nil {
		return nil, err
	}
	for i := range values {
		// Sort keys are not shown, so they need no name.
		name := ""
		if i >= len(q.Sort) {
			name = columnName(&q.Columns[i-len(q.Sort)])
		}
		prepareColumn(&values[i], name, p.Type(i), len(groups.names))
	}
	s.universe.members.partitionList(groups.numbers)
	s.universe.members.groups = groups.groups
	return values, nil
}

// fill computes the rows of the groups that have a member on this node, and takes each row from the
// group's first member. It returns, by group number, whether it has filled in the group.
func (g *groupMembers) fill(m *expr.Machine, u expr.Universe, values []protocol.ScreenValues) ([]bool, error) {
	filled := make([]bool, len(g.names))
	err := m.Finish(u, func(block int, results *expr.Results) error {
		for i, group := range g.groups[block*expr.BlockSize:][:results.Len] {
			if !filled[group] {
				filled[group] = true
				fillColumns(values, int(group), results, i)
			}
		}
		return nil
	})
	return filled, err
}

// rank sorts the groups, and fills in the page of r. The parameter values holds the sort keys and
// then the output columns, each with a row for every group. Groups with equal sort keys stay in the
// order of their numbers.
func (g *groupMembers) rank(sorts []rank.Direction, page rank.Page, values []protocol.ScreenValues,
	r *protocol.GroupList) {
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

// sortKeys returns an integer for each row of a column, such that ascending integers put the rows
// in the requested direction.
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

// pickRows reduces a column to the given rows, in the given order.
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
