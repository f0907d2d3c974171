package screen

import (
	"slices"
	"strings"
	"sync/atomic"

	"github.com/kamaitachi/kamaitachi/internal/query/expr"
	"github.com/kamaitachi/kamaitachi/protocol"
	"github.com/kamaitachi/kamaitachi/server/engine/internal/notices"
)

// A usage says how the expressions of a query read one table, for example which subjects they
// compare (see expr.Usage). The rules of the audit need the usages of every query. Usages are
// computed from parsed expressions, but a request whose program is cached is only scanned for its
// constants, and is not parsed. This file caches the usages with the program, so that the audit
// need not parse the request either.

// firstColumnOfAmong is the index of the first column in the parsed expressions of the option
// "among". Only its condition precedes the columns, because the option has no sort keys.
const firstColumnOfAmong = 1

// usages returns how a compiled screen and its option "among" read each table. grouping holds the
// usages of the expression that names the groups, if there is one.
func (c *compiler) usages(q *protocol.Screen, p *screenProgram, names screenCatalog, grouping []expr.Usage) ([]expr.Usage, error) {
	var ofAmong []expr.Usage
	ofScreen, err := p.usages.get(p, &c.expressions, q, names, usagesOfScreen)
	if among := &c.narrowing.among; err == nil && among.program != nil {
		ofAmong, err = among.program.amongUsages.get(among.program, &among.expressions, &among.request, names, usagesOfAmong)
	}
	return slices.Concat(ofScreen, grouping, ofAmong), err
}

// cachedUsages holds the usages of the last request that was parsed for one program.
type cachedUsages struct {
	last atomic.Pointer[expr.SharedUsages]
}

// get returns the usages of the screen q, whose constants are in e. If no usages are
// cached, it parses the screen, and calls compute for the new usages.
func (c *cachedUsages) get(p *screenProgram, e *expressions, q *protocol.Screen, names screenCatalog,
	compute func(*expressions, screenCatalog) []expr.Usage) ([]expr.Usage, error) {
	if names.lacksAnySubject(p.reads().Subjects) {
		// A formula names a subject that does not exist. The usages will differ once the subject is
		// created, so they must not be cached. Use a throwaway cache instead.
		c = new(cachedUsages)
	}
	if usages := c.last.Load().With(e.shape.Constants); usages != nil {
		return usages, nil
	}
	if err := e.parse(ownExpressions(q), names); err != nil {
		return nil, err
	}
	usages := compute(e, names)
	c.last.Store(expr.ShareUsages(usages))
	return usages, nil
}

// ownExpressions returns a copy of a screen's expressions that may outlive the request, as cached
// usages do. The original strings may point into the buffer of a wire frame, which is reused.
func ownExpressions(q *protocol.Screen) *protocol.Screen {
	own := &protocol.Screen{
		Where:   strings.Clone(q.Where),
		Sort:    slices.Clone(q.Sort),
		Columns: slices.Clone(q.Columns),
		Params:  q.Params,
	}
	// Filters and selections need no copy, because their parsed trees copy the strings.
	own.Filters = q.Filters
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

// usagesOfAmong returns how the parsed option "among" reads each table.
//
// A scope is the set of subjects whose values an expression compares. expr.Usages treats the option
// as a screen of its own, so each scope is one level too narrow for the real screen. The option's
// matches are the screen's whole universe, and the option's whole universe is notices.BeforeAmong.
// Scopes are numbered from narrow to wide, so adding 1 corrects both.
func usagesOfAmong(e *expressions, names screenCatalog) []expr.Usage {
	usages := expr.Usages(names, e.picks, firstColumnOfAmong, e.shape.Constants)
	for i := range usages {
		u := &usages[i]
		// expr.Returned is the narrowest scope. It means that the option compares nothing in this
		// table.
		if u.Compared != expr.Returned {
			u.Compared++
		}
		for _, key := range u.Keys {
			key.Scope = notices.BeforeAmong
		}
	}
	return usages
}
