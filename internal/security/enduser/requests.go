package enduser

import (
	"bytes"
	"slices"
	"unsafe"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// maxMatches is the maximum number of subjects that a search returns.
const maxMatches = 20

// Same reports whether two messages are equal. It compares encodings, so a field that a later
// version adds to a message is denied until it is allowed here.
func Same(a, b protocol.Message) bool { return bytes.Equal(a.AppendTo(nil), b.AppendTo(nil)) }

// hasOnly reports whether a request is the screen whose fields were copied from it. Such a copy has
// the same bits unless the request sets another field, so an ordinary request needs no encoding.
func hasOnly(q *protocol.Backtest, copied *protocol.Screen) bool {
	type bits = [unsafe.Sizeof(*q)]byte
	allowed := protocol.Backtest{Screen: *copied}
	return *(*bits)(unsafe.Pointer(q)) == *(*bits)(unsafe.Pointer(&allowed)) || Same(q, new(allowed))
}

// Screen returns the screen to run for a request, or why the user may not send it. The parameters
// and the sort depend on the definition, so the node that resolves the screen checks them.
func (g *Grant) Screen(q *protocol.Backtest) (*protocol.Screen, error) {
	rows := g.Rows
	allowed := protocol.Screen{Saved: q.Saved, Params: q.Params, Sort: q.Sort, Subjects: q.Subjects, Offset: q.Offset, Limit: q.Limit, Notices: q.Notices,
		Filters: q.Filters, Select: q.Select}
	switch {
	case q.Saved == "":
		return nil, publicError(protocol.CodeForbidden, "saved: an end user may run only saved screens")
	case !slices.Contains(g.Screens, q.Saved):
		return nil, publicError(protocol.CodeForbidden, "saved: the token does not name the screen %.80q", q.Saved)
	case !hasOnly(q, &allowed):
		return nil, publicError(protocol.CodeForbidden, "an end user may set only saved, params, filters, select, sort, offset, limit, cursor, notices and universe.subjects")
	case q.Offset < protocol.All:
		return nil, publicError(protocol.CodeBadRequest, "offset: found %d, expected at least 0", q.Offset)
	case q.Limit < protocol.All || q.Limit > rows:
		return nil, publicError(protocol.CodeBadRequest, "limit: found %d, expected 1 to %d", q.Limit, rows)
	case len(q.Subjects) > rows:
		return nil, publicError(protocol.CodeBadRequest, "universe.subjects: found %d subjects, expected at most %d", len(q.Subjects), rows)
	}
	allowed.Only, allowed.Subjects, allowed.EndUserRows = q.Subjects, nil, rows
	return &allowed, nil
}

// History returns the screen whose past rows a request may read, or why the user may not send it.
func (g *Grant) History(saved, subject string, params protocol.Params) (*protocol.Screen, error) {
	if saved == "" || !slices.Contains(g.Histories, saved) {
		return nil, publicError(protocol.CodeForbidden, "saved: the token's claim history is not a list that names the screen %.80q", saved)
	}
	return &protocol.Screen{Saved: saved, Params: params, Only: []string{subject}, EndUserRows: g.Rows}, nil
}

// Granted returns a request for each saved screen that the token names in either claim.
func (g *Grant) Granted() (requests []protocol.Screen) {
	names := slices.Clone(g.Screens)
	for _, name := range g.Histories {
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	for _, name := range names {
		if name != "" { // A request without a name would be a screen of all subjects.
			requests = append(requests, protocol.Screen{Saved: name, EndUserRows: g.Rows})
		}
	}
	return requests
}

// Watch returns the watch of a query, or why the user may not open it.
func (g *Grant) Watch(query protocol.Message) (*protocol.Watch, error) {
	q, ok := query.(*protocol.Screen)
	switch {
	case !ok:
		return nil, publicError(protocol.CodeForbidden, "an end user may watch only saved screens")
	case q.Notices:
		return nil, publicError(protocol.CodeBadRequest, "notices: a watch has none")
	}
	q, err := g.Screen(&protocol.Backtest{Screen: *q})
	if err != nil {
		return nil, err
	}
	return protocol.NewWatch(q), nil
}

// Search returns the search to run for a request, or why an end user may not send it.
func Search(q *protocol.ListSubjects, hasQuery bool) (*protocol.ListSubjects, error) {
	allowed := &protocol.ListSubjects{Query: q.Query, Limit: q.Limit}
	if !hasQuery || !Same(q, allowed) {
		return nil, publicError(protocol.CodeForbidden, "an end user may only search, with the parameters q and limit")
	}
	if q.Limit < 1 || q.Limit > maxMatches {
		allowed.Limit = maxMatches
	}
	return allowed, nil
}
