package screen

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// cachedUsages has the usages of the last request of a program, so that the following requests are
// not parsed for their notices.
type cachedUsages struct {
	last atomic.Pointer[expr.SharedUsages]
}

// get returns the usages of a screen that was scanned. If they are not kept, it parses the screen
// and calls find.
func (c *cachedUsages) get(p *screenProgram, e *expressions, q *protocol.Screen, names screenCatalog,
	find func(*expressions, screenCatalog) []expr.Usage) ([]expr.Usage, error) {
	if slices.ContainsFunc(p.reads().Subjects, func(key string) bool { return !names.HasSubject(key) }) {
		c = new(cachedUsages) // a formula's key has a usage only while it names no subject
	}
	if usages := c.last.Load().With(e.shape.Constants); usages != nil {
		return usages, nil
	}
	if err := e.parse(ownExpressions(q), names); err != nil {
		return nil, err
	}
	usages := find(e, names)
	c.last.Store(expr.ShareUsages(usages, e.shape.Constants))
	return usages, nil
}

// ownExpressions copies the expressions of a screen, whose texts may be borrowed from a frame.
func ownExpressions(q *protocol.Screen) *protocol.Screen {
	own := &protocol.Screen{Where: strings.Clone(q.Where), Sort: slices.Clone(q.Sort), Columns: slices.Clone(q.Columns), Params: q.Params}
	own.Filters = q.Filters
	own.Select = q.Select // their trees have copies
	for i := range own.Sort {
		own.Sort[i].Of = strings.Clone(own.Sort[i].Of)
	}
	for i, c := range own.Columns {
		own.Columns[i].As = strings.Clone(c.As)
		own.Columns[i].Of = strings.Clone(c.Of)
	}
	return own
}

// usagesOfScreen returns how the parsed expressions of a screen read each table.
func usagesOfScreen(e *expressions, names screenCatalog) []expr.Usage {
	items, firstColumn := e.auditedItems()
	return expr.Usages(names, items, firstColumn, e.shape.Constants)
}

// usagesOfAmong is usagesOfScreen for the option among. Its matches are the universe of the screen.
func usagesOfAmong(e *expressions, names screenCatalog) []expr.Usage {
	usages := expr.Usages(names, e.picks, 1, e.shape.Constants)
	for i := range usages {
		u := &usages[i]
		if u.Compared != expr.Returned {
			u.Compared++
		}
		for k := range u.Spans {
			u.Spans[k].Scope++
		}
		for _, key := range u.Keys {
			key.Scope = notices.BeforeAmong
		}
		for k := range u.Universes {
			u.Universes[k].Scope = notices.BeforeAmong
		}
	}
	return usages
}
