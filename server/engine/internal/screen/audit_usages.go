package screen

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// cachedUsages holds the usages of the last request that ran a program, so that later requests need
// not be parsed for their notices. A usage says how expressions read one table (see expr.Usage).
type cachedUsages struct {
	last atomic.Pointer[expr.SharedUsages]
}

// get returns the usages of a screen that has been scanned. If they are not cached, it parses the
// screen and calls find.
func (c *cachedUsages) get(p *screenProgram, e *expressions, q *protocol.Screen, names screenCatalog,
	find func(*expressions, screenCatalog) []expr.Usage) ([]expr.Usage, error) {
	if slices.ContainsFunc(p.reads().Subjects, func(key string) bool { return !names.HasSubject(key) }) {
		// A subject key in a formula has a usage only while no subject has that key, so bypass the
		// cache.
		c = new(cachedUsages)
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

// ownExpressions returns a copy of a screen's expressions that may outlive the request. The
// original strings may point into the buffer of a wire frame.
func ownExpressions(q *protocol.Screen) *protocol.Screen {
	own := &protocol.Screen{
		Where:   strings.Clone(q.Where),
		Sort:    slices.Clone(q.Sort),
		Columns: slices.Clone(q.Columns),
		Params:  q.Params,
	}
	own.Filters = q.Filters
	// Filters and selections need no copy, because their parsed trees copy the strings.
	own.Select = q.Select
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

// usagesOfAmong returns how the parsed option among reads each table. The option's matches are the
// screen's universe, so each scope is widened by one level.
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
