package screen

import (
	"math"
	"strconv"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/model"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/pit"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/validate"
)

// A request for groups returns one row for each group of the subjects that match its condition. The
// request's field "by" is an expression, such as tag("industry") or ntile(pe, 5), and its value for
// a subject is the name of that subject's group. This file compiles the expression and assigns the
// subjects to groups. groups.go then computes the rows.

// groupingProgram is the compiled expression of the field "by".
type groupingProgram struct {
	program   *expr.Program
	machine   *expr.Machine
	constants []expr.Constant
	// items holds the parsed expression as its only element, and usages says how it reads each
	// table. The audit needs both.
	items  []expr.Item
	usages []expr.Usage
	reads  model.Reads
}

// compileGrouping compiles the field "by" of a request for groups.
func (c *compiler) compileGrouping(q *protocol.Groups, names screenCatalog) (*groupingProgram, error) {
	if q.By == "" {
		return nil, validate.BadRequest(`by: an expression is required, such as tag("industry"), category or ntile(pe, 5)`)
	}
	params, err := c.paramsOf(&q.Screen)
	if err != nil {
		return nil, err
	}
	tree, err := expr.Bind(q.By, params)
	if err != nil {
		return nil, expressionError("by", err)
	}
	items := []expr.Item{{Tree: tree}}
	g := &groupingProgram{items: items, constants: expr.AppendConstants(nil, items)}
	if g.program, err = expr.Compile(names.comparing(&q.Screen), items); err != nil {
		return nil, expressionError("by", err)
	}
	// The expression is evaluated only for the subjects that match the condition, so its functions
	// of the universe compare only these subjects. Marking the item after it has been compiled
	// tells this to expr.Usages, without changing the program.
	items[0].Grouped = true
	if err := checkGroupingSpans(q, g, names); err != nil {
		return nil, err
	}
	g.machine = expr.NewMachine(g.program)
	g.usages = expr.Usages(names, items, len(items), g.constants)
	g.reads.AddInputs(names.root.Catalog(), g.program.Inputs())
	g.reads.AddConstants(g.constants...)
	return g, checkKeys(names.root, &q.Screen, &g.reads)
}

// assignGroups puts each member of the universe into its groups, and counts the members without a
// group. The universe must already be restricted to the matches.
func (s *Session) assignGroups(g *groupingProgram, r *protocol.GroupList) (*groupMembers, error) {
	groups := &groupMembers{byName: map[string]int32{}}
	typ := g.program.Type(0)
	var names []string
	err := g.machine.Finish(&s.universe, func(_ int, results *expr.Results) error {
		for i := range results.Len {
			if !results.Members.Has(i) {
				continue
			}
			names = appendGroupNames(names[:0], typ, results, i)
			if len(names) == 0 {
				r.Ungrouped++
			}
			for _, name := range names {
				groups.add(s.universe.block.Number(i), name)
			}
		}
		// A subject can be in many groups, so check the size of the list after each block.
		return s.universe.budget.checkSize(len(groups.numbers), 0)
	})
	groups.total = len(groups.numbers)
	return groups, err
}

// appendGroupNames appends the names of the groups of the subject in row i of a block. A missing
// value names no group, and a set names one group for each of its elements.
func appendGroupNames(dst []string, typ expr.Type, results *expr.Results, i int) []string {
	switch typ {
	case expr.Set:
		return append(dst, results.Sets(0).Of(i)...)
	case expr.Text:
		if text := results.Texts(0)[i]; text != "" {
			return append(dst, text)
		}
	case expr.Condition:
		if truth := results.Condition(0); truth.True.Has(i) || truth.False.Has(i) {
			return append(dst, strconv.FormatBool(truth.True.Has(i)))
		}
	default:
		x := results.Numbers(0)[i]
		switch {
		case math.IsNaN(x):
			// The value is missing.
		case typ == expr.Date:
			return append(dst, pit.DayText(int64(x)))
		default:
			return append(dst, numberName(x))
		}
	}
	return dst
}

// numberName returns the shortest text of a number, with an exponent only if it is extreme.
func numberName(x float64) string {
	// Negative zero belongs to the same group as zero.
	if x == 0 {
		return "0"
	}
	if size := math.Abs(x); size < 1e-6 || size >= 1e21 {
		return strconv.FormatFloat(x, 'e', -1, 64)
	}
	return strconv.FormatFloat(x, 'f', -1, 64)
}
