// Package savedscreen resolves a request that names a saved screen into the screen that runs. It
// decides what a request may override, and what a restricted user or an end user may ask.
//
// A node resolves a request against the catalog of the root that it reads, so the checks apply to
// the definition that actually runs.
package savedscreen

import (
	"bytes"
	"cmp"
	"reflect"
	"strconv"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/base/lex"
	"github.com/kamaitachi/kamaitachi/internal/query/override"
	"github.com/kamaitachi/kamaitachi/internal/security/tableaccess"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// Today returns the first second of the current day in the market zone of a table, as a report date
// of that day.
type Today func(*protocol.Table) int64

// Resolve is like ResolveBacktest, for any kind of request. Unless the request is a backtest, it
// fails if the result would have several dates.
func Resolve(request protocol.Screening, tables []*protocol.Table, today Today) error {
	switch request := request.(type) {
	case *protocol.Backtest:
		return ResolveBacktest(request, tables, today)
	case *protocol.Returns:
		return ResolveBacktest(&request.Backtest, tables, today)
	}
	s := request.Question()
	b := protocol.Backtest{Screen: *s}
	if err := ResolveBacktest(&b, tables, today); err != nil {
		return err
	}
	if len(b.Dates) > 0 {
		return protocol.Errorf(protocol.CodeBadRequest,
			"saved screen %q has %d dates: give one in at, or run it as a screen at many dates",
			s.Saved, len(b.Dates))
	}
	*s = b.Screen
	return nil
}

// ResolveBacktest replaces a request that names a saved screen with the definition of that screen.
// Whatever the request sets, such as dates, offset and limit, overrides the definition. A request
// without Saved is unchanged.
//
// The result is a single screen if it has no Dates, and it shares memory with the tables. It keeps
// the request's Filters and Select. With Select, it drops the columns that are not needed.
func ResolveBacktest(b *protocol.Backtest, tables []*protocol.Table, today Today) error {
	if b.Saved == "" {
		return nil
	}
	t, saved, err := findPermitted(tables, b.Saved, b.Permitted)
	if err != nil {
		return err
	}
	if b.Table != "" && b.Table != t.Name && b.Table != strconv.FormatUint(uint64(t.Number), 10) {
		return protocol.Errorf(protocol.CodeBadRequest,
			"saved screen %q is about table %q, not %.80q", b.Saved, t.Name, b.Table)
	}
	q := saved.Screen
	if b.EndUserRows > 0 {
		q.Columns = withNeutralNames(t, &q)
		confined, err := restrictToEndUser(b.Screen, t, &q)
		if err != nil {
			return err
		}
		b.Screen = confined
	}
	if err := applyRequest(&q, &b.Screen); err != nil {
		return err
	}
	if len(b.Permitted) > 0 {
		// The request's parameters and sort can lead the saved expressions to any subject.
		if err := tableaccess.CheckOtherSubjects(new(q)); err != nil {
			return err
		}
	}
	q.Table = cmp.Or(b.Table, t.Name)
	q.Offset = cmp.Or(b.Offset, q.Offset)
	q.Limit = cmp.Or(b.Limit, q.Limit)
	q.Notices = b.Notices
	if b.At.Given || len(b.Dates) > 0 {
		q.At = b.At
	} else {
		b.Dates = saved.Dates
	}
	if b.KnownAt.Given || b.Known != protocol.KnownUnsaid {
		q.KnownAt = b.KnownAt
	} else {
		b.Known, b.Lag = saved.Known, saved.Lag
	}
	b.Screen = q
	if q.KnownAt.Given && b.Known == protocol.KnownUnsaid {
		b.Known = protocol.KnownByDay
	}
	switch {
	case len(b.Dates) > 0:
		// A backtest applies Known at each of its dates.
	case q.At.Given:
		return b.SetKnowledge(b.Known, b.Lag)
	case b.Known == protocol.KnownAtDate && b.Lag < 0:
		// Without a date, a delay counts from the end of today. Any other relative limit lies in
		// the future, so it hides nothing.
		b.KnownAt = protocol.At(today(t) + int64(b.Lag+1)*protocol.SecondsPerDay - 1)
	}
	return nil
}

// findPermitted is like protocol.FindSaved, but rejects a screen that refers to a table which is
// not permitted. An empty list permits all tables.
func findPermitted(tables []*protocol.Table, name string, permitted []string) (*protocol.Table, *protocol.SavedScreen, error) {
	t, s, err := protocol.FindSaved(tables, name)
	switch {
	case len(permitted) == 0:
		// All tables are permitted.
	case err != nil:
		// The error suggests similar names, so repeat the search among the screens that the user
		// may see.
		return protocol.FindSaved(tableaccess.Restrict(tables, permitted), name)
	case !tableaccess.PermitsScreen(tables, permitted, t, s):
		return nil, nil, protocol.Errorf(protocol.CodeForbidden,
			"saved screen %q names a table that the user may not use; allowed: %s",
			name, strings.Join(permitted, ", "))
	}
	return t, s, err
}

// applyRequest applies a request to the definition s of a saved screen: its sort, universe,
// parameters, filters and selected columns. It fails if the request sets a field that cannot be
// overridden.
func applyRequest(s, request *protocol.Screen) error {
	if setsFixedField(request) {
		return protocol.Errorf(protocol.CodeBadRequest,
			"saved screen %q: only at, known_at, offset, limit, sort, universe and params can be overridden",
			request.Saved)
	}
	if len(request.Sort) > 0 {
		s.Sort = request.Sort
	}
	if request.Topic != "" || len(request.Subjects) > 0 || request.Selection != (protocol.Selection{}) {
		s.Topic, s.Subjects, s.Selection = request.Topic, request.Subjects, request.Selection
	}
	s.Only, s.Filters, s.Select = request.Only, request.Filters, request.Select
	s.TopPerFirst, s.TopPerSkips = request.TopPerFirst, request.TopPerSkips
	if len(s.Select) > 0 {
		s.Columns = neededColumns(s)
	}
	given := request.Params
	if given == "" && s.Params == "" {
		return nil
	}
	if len(s.Select) > 0 {
		// The request may give the parameters of columns that it has not selected.
		given = protocol.Params(lex.WithoutUnused(string(given), string(s.Params), protocol.Expressions(s)))
	}
	override.Params(s, given)
	return nil
}

// setsFixedField reports whether a request sets a field that only the saved screen may set.
func setsFixedField(request *protocol.Screen) bool {
	// Clear every field that a request may set. The rest must then be encoded like an empty Screen.
	rest := *request
	rest.Table, rest.Saved, rest.Params, rest.Permitted, rest.Notices = "", "", "", nil, false
	rest.At, rest.KnownAt, rest.Offset, rest.Limit = protocol.Instant{}, protocol.Instant{}, 0, 0
	rest.Topic, rest.Subjects, rest.Selection = "", nil, protocol.Selection{}
	rest.Sort, rest.Only, rest.Filters, rest.Select = nil, nil, nil, nil
	rest.TopPerFirst, rest.TopPerSkips = false, 0
	if reflect.ValueOf(&rest).Elem().IsZero() {
		return false
	}
	return !bytes.Equal(rest.AppendTo(nil), new(protocol.Screen).AppendTo(nil))
}
