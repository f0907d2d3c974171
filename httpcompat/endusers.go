package httpcompat

import (
	"context"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/query/operation"
	"github.com/kamaitachi/kamaitachi/internal/security/enduser"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// End users have endpoints of their own, which pass on only what package enduser allows. access
// denies them every other call of the backend.

// withEndUsers returns a route that end users may use too.
func withEndUsers(r route, handle endpointFunc) route {
	r.endUsers = handle
	return r
}

// endUserBackend returns the backend for requests that package enduser has allowed.
func endUserBackend(r *request) operation.Handler {
	user := r.backend.endUser
	return func(ctx context.Context, c operation.Call) (uint64, error) {
		if page, ok := c.Request.(*protocol.Page); ok {
			page.EndUser, page.MaxCursors = user.Name(), user.Limits().Cursors
		}
		return callBackend(ctx, r.backend.privileged(), c)
	}
}

// serveEndUserScreen is POST /api/v2/screen.
func serveEndUserScreen(r *request) (response, error) {
	var q protocol.Backtest
	if err := r.decoder.Screen(r.body(), &q); err != nil {
		return response{}, err
	}
	r.asked = &q.Screen
	return runForEndUser(r, &q, new(screenResult))
}

// serveEndUserSavedScreen is GET /api/v2/screens/NAME.
func serveEndUserSavedScreen(r *request) (response, error) {
	q, query, err := decodeSavedURL(r)
	if err != nil {
		return response{}, err
	}
	saved, err := resolveForEndUser(r, q) // its defaults give the parameters their types
	if err != nil {
		return response{}, err
	}
	defaults, err := paramValues(saved.Params)
	if err != nil {
		return response{}, err
	}
	given, err := typedParams(defaults, query)
	if err != nil {
		return response{}, err
	}
	if q.Params, err = protocol.NewParams(given); err != nil {
		return response{}, err
	}
	var result screenResult
	res, err := runForEndUser(r, q, &result)
	return withETag(r, res, &result), err
}

// resolveForEndUser checks a request, and fills in its saved screen.
func resolveForEndUser(r *request, asked *protocol.Backtest) (*protocol.Screen, error) {
	user := r.backend.endUser
	q, err := user.Screen(asked)
	if err != nil {
		return nil, err
	}
	ctx, cancel := r.readContext()
	defer cancel()
	resolved := protocol.Backtest{Screen: *q}
	if err := endUserBackend(r).ResolveSaved(ctx, &resolved); err != nil {
		return nil, user.Redact(err)
	}
	if len(resolved.Dates) > 0 {
		return nil, decode.FieldError("saved", "an end user cannot run a screen at many dates")
	}
	return &resolved.Screen, nil
}

func runForEndUser(r *request, asked *protocol.Backtest, result *screenResult) (response, error) {
	q, err := resolveForEndUser(r, asked)
	if err != nil {
		return response{}, err
	}
	user := r.backend.endUser
	ctx, cancel := r.readContext()
	defer cancel()
	page, err := r.read(ctx, endUserBackend(r), protocol.OpScreen, q, &result.ScreenResult)
	if err != nil {
		return response{}, user.Redact(err)
	}
	user.CountRows(len(result.Rows))
	result.Notices = enduser.RedactNotices(result.Notices)
	res := result.response(q)
	res.next = page.next
	if !r.hasCursor() && asked.Limit < 1 && result.Kept-max(q.Offset, 0) > q.Limit {
		res.truncated = q.Limit // the user did not choose where the page ends
	}
	return res, nil
}

// serveEndUserSearch is GET /api/v2/subjects.
func serveEndUserSearch(r *request) (response, error) {
	q, err := listQuery(r.args(), r.route.mode)
	if err == nil {
		q, err = enduser.Search(q)
	}
	if err != nil {
		return response{}, err
	}
	ctx, cancel := r.readContext()
	defer cancel()
	var list protocol.SubjectList
	res, err := r.read(ctx, endUserBackend(r), protocol.OpSubjects, q, &list)
	if err != nil {
		return response{}, r.backend.endUser.Redact(err)
	}
	r.backend.endUser.CountRows(len(list.Subjects))
	res.content = subjectsContent(enduser.RedactSubjects(&list), false)
	return res, nil
}
