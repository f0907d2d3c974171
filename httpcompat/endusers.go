package httpcompat

import (
	"cmp"
	"context"
	"errors"
	"net/url"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// End users have endpoints of their own, which pass on only what package enduser allows. access
// denies them every other call of the backend.

// endUserBackend returns the backend for requests that package enduser has allowed.
func endUserBackend(r *request) operation.Handler {
	return func(ctx context.Context, c operation.Call) (uint64, error) {
		if page, ok := c.Request.(*protocol.Page); ok {
			user := r.backend.endUser
			page.EndUser, page.MaxCursors = user.Name(), user.Limits().Cursors
		}
		return r.backend.privileged().Call(ctx, c)
	}
}

// serveEndUserScreen is POST /api/v2/screen.
func serveEndUserScreen(r *request) (response, error) {
	var q protocol.Backtest
	if err := r.decoder.Screen(r.body(), &q); err != nil {
		return response{}, err
	}
	r.asked = &q.Screen
	if err := r.checkPassed(&q.Screen); err != nil {
		return response{}, err
	}
	switch {
	case r.form == formJSON && !r.hasCursor() && q.Limit != protocol.All:
		return runPageForEndUser(r, &q)
	case r.at.onLoop:
		return response{}, errPostponed
	}
	return runForEndUser(r, &q, q.Limit == protocol.All, r.newScreenResult())
}

// runPageForEndUser runs one page of a saved screen for a response in JSON. That needs nothing of
// the definition, so the node resolves the screen, and only once.
func runPageForEndUser(r *request, asked *protocol.Backtest) (response, error) {
	named, err := r.backend.grant.Screen(asked)
	if err != nil {
		return response{}, err
	}
	result := r.newScreenResult()
	_, err = readForEndUser(r, named, result)
	if errors.Is(err, protocol.ErrBadRequest) {
		// Resolving has a better message for a definition with many dates.
		if _, _, unresolved := resolveForEndUser(r, asked); unresolved != nil {
			return response{}, unresolved
		}
	}
	if err != nil {
		return response{}, r.backend.redact(err)
	}
	return result.response(named), nil
}

// readForEndUser runs a request that the grant has allowed, and returns the next cursor. Its error
// is not redacted yet.
func readForEndUser(r *request, named *protocol.Screen, result *screenResult) (next string, err error) {
	ctx, cancel := r.readContext()
	defer cancel()
	page, err := r.read(ctx, endUserBackend(r), protocol.OpScreen, named, &result.ScreenResult)
	if err == nil {
		result.Notices = enduser.RedactNotices(result.Notices)
		// This would count subjects outside the screen's universe.
		result.LeftOut = 0
		r.rows = len(result.Rows)
	}
	return page.next, err
}

// serveEndUserSavedScreen is GET /api/v2/screens/NAME.
func serveEndUserSavedScreen(r *request) (response, error) {
	q, query, err := decodeSavedURL(r)
	if err != nil {
		return response{}, err
	}
	_, saved, err := resolveForEndUser(r, q) // its defaults give the parameters their types
	if err != nil {
		return response{}, err
	}
	asksForAll := q.Limit == protocol.All
	if saved.Limit == 0 {
		q.Limit = protocol.All // as for other users of this route
	}
	if err := takeFilters(query, saved, &q.Screen); err != nil {
		return response{}, err
	}
	if q.Params, err = endUserParams(r, *q, saved.Params, query); err != nil {
		return response{}, err
	}
	var result screenResult
	res, err := runForEndUser(r, q, asksForAll, &result)
	return withETag(r, res, &result), err
}

// endUserParams returns the parameters in a query string. A type error is reported only if the user
// may set all of them, since it shows that a parameter exists.
func endUserParams(r *request, q protocol.Backtest, saved protocol.Params, query url.Values) (protocol.Params, error) {
	defaults, err := paramValues(saved)
	if err != nil {
		return "", err
	}
	given, mistyped := typedParams(defaults, query)
	if mistyped == nil {
		return protocol.NewParams(given)
	}
	if given, err = typedParams(nil, query); err != nil {
		return "", err
	}
	for name := range given {
		given[name] = defaults[name]
	}
	if q.Params, err = protocol.NewParams(given); err != nil {
		return "", err
	}
	_, _, denied := resolveForEndUser(r, &q)
	return "", cmp.Or(denied, mistyped)
}

// resolveForEndUser checks a request, and returns it before and after its saved screen is filled
// in.
func resolveForEndUser(r *request, asked *protocol.Backtest) (named, resolved *protocol.Screen, err error) {
	if named, err = r.backend.grant.Screen(asked); err != nil {
		return nil, nil, err
	}
	ctx, cancel := r.readContext()
	defer cancel()
	q := protocol.Backtest{Screen: *named}
	if err := endUserBackend(r).ResolveSaved(ctx, &q); err != nil {
		return nil, nil, r.backend.redact(err)
	}
	if len(q.Dates) > 0 {
		return nil, nil, decode.FieldError("saved", "an end user cannot run a screen at many dates")
	}
	return named, &q.Screen, nil
}

// runForEndUser runs a saved screen. A page that the user's max_rows has shortened is rejected if
// the request asks for all rows, or if its form has no total.
func runForEndUser(r *request, asked *protocol.Backtest, asksForAll bool, result *screenResult) (response, error) {
	if r.form != formJSON && asked.Limit < 1 && !r.hasCursor() {
		limit, err := savedLimit(r, asked)
		if err != nil {
			return response{}, err
		}
		asked.Limit = cmp.Or(asked.Limit, limit, protocol.All)
		if asksForAll = asked.Limit == protocol.All || asked.Limit > r.backend.grant.Rows; asksForAll {
			asked.Limit = protocol.All
		}
	}
	named, q, err := resolveForEndUser(r, asked)
	if err != nil {
		return response{}, err
	}
	next, err := readForEndUser(r, named, result)
	if err != nil {
		return response{}, r.backend.redact(err)
	}
	res, rows, cursor := result.response(q), len(result.Rows), r.decoder.Cursor()
	res.next = next
	switch rest := result.Kept - max(q.Offset, 0) - rows; {
	case rest <= 0 || rows == 0:
	case cursor.Given && cursor.Value == "":
		r.rows += rest / rows // The node encodes all further pages at once.
	case !cursor.Given && asksForAll:
		return response{}, decode.FieldError("limit", "the result has more than the maximum of %d rows; request it in pages, "+
			"with a cursor or with offset and limit", rows)
	}
	return res, nil
}

// savedLimit returns the limit of the saved screen that an end user's request names, before
// max_rows shortens it. It is 0 if the screen has none.
func savedLimit(r *request, asked *protocol.Backtest) (int, error) {
	named, err := r.backend.grant.Screen(asked)
	if err != nil {
		return 0, err
	}
	ctx, cancel := r.readContext()
	defer cancel()
	q := protocol.Backtest{Screen: protocol.Screen{Saved: named.Saved, EndUserRows: protocol.MaxLimit}}
	if err := endUserBackend(r).ResolveSaved(ctx, &q); err != nil {
		return 0, r.backend.redact(err)
	}
	return q.Limit, nil
}
