package httpcompat

import (
	"slices"
	"strings"

	"github.com/valyala/fasthttp"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// The routes of /api/v2 share their handlers, limits, breakers and metrics with the older ones.
// They differ in their envelope and in decode.Mode.

const v2Prefix = "/api/v2/"

// datesSuffix ends the path of a screen or of groups at many dates, whose response has another
// type.
const datesSuffix = "/dates"

// routesV2 has the routes, each with the operation of the older one that it is derived from.
var routesV2 = []route{
	withEndUsers(derived("screen", "screen"), serveEndUserScreen),
	derived("screen", "screen"+datesSuffix), derived("groups", "groups"), derived("groups", "groups"+datesSuffix),
	derived("explain", "explain"), derived("backtest", "backtest"), panelRoute(),
	derived("snapshot", "snapshot"), derived("period", "period"), derived("recent", "recent"),
	derived("select_snapshot", "selection/snapshot"), derived("select_period", "selection/period"),
	derived("tables", "tables"), derived("put_tables", "tables"),
	withEndUsers(derived("subjects", "subjects"), serveEndUserSearch), derived("put_subjects", "subjects"),
	derived("rename", "subjects/rename"), derived("values", "values"), derived("remove", "delete"), derived("export", "export"),
	derived("imports", "imports"), derived("undo_import", "imports/undo"), derived("feeds", "feeds"), derived("sample", "sample"),
	derived("whoami", "whoami"), derived("cluster", "cluster"), derived("requests", "requests"),
	withEndUsers(handledBy(derived("screen", "screens/"+nameParameter), fasthttp.MethodGet, serveSavedScreen), serveEndUserSavedScreen),
	withEndUsers(handledBy(derived("screen", "history"), fasthttp.MethodPost, serveHistory), serveEndUserHistory),
	handledBy(derived("save", "rows"), fasthttp.MethodPost, servePutRows),
	withEndUsers(handledBy(derived("watch", "watch"), fasthttp.MethodPost, serveWatches), serveWatches),
	handledBy(derived("openapi", "openapi.json"), fasthttp.MethodGet, serveOpenAPIV2),
}

func derived(operation, path string) route {
	r := routes[slices.IndexFunc(routes, func(r route) bool { return r.operation == operation })]
	// The notices of a ranking cost several times the ranking itself.
	r.path, r.mode = v2Prefix+path, decode.Mode{V2: true, Notices: r.envelope == screenA}
	r.mode.Paged = r.op == protocol.OpSnapshot || r.op == protocol.OpSelectSnapshot || r.op == protocol.OpSelectPeriod
	if r.envelope == screenA || r.envelope == bare {
		r.envelope = fieldsV2
	} else {
		r.envelope = dataV2
	}
	return r
}

// handledBy returns a route with a handler of its own.
func handledBy(r route, method string, handle endpointFunc) route {
	r.method, r.handle, r.parameters = method, handle, nil
	return r
}

// withV2 returns the endpoints of both versions.
func withV2(older []*endpoint) []*endpoint {
	all := slices.Clone(older)
	for i := range routesV2 {
		r := &routesV2[i]
		shared := older[slices.IndexFunc(older, func(e *endpoint) bool { return e.operation == r.operation })]
		all = append(all, &endpoint{route: r, limiter: shared.limiter, breaker: shared.breaker, timings: shared.timings, kind: byte(len(all))})
	}
	return all
}

// checkDates rejects a request whose number of dates does not suit its route or its cursor.
func (r *route) checkDates(many, cursor bool) error {
	path, takesMany := strings.CutSuffix(r.path, datesSuffix)
	switch {
	case many && cursor:
		return decode.FieldError("cursor", "not allowed with a list or range of dates")
	case !r.mode.V2 || many == takesMany:
		return nil
	case many:
		return decode.FieldError("at", "found a list or range of dates; give one date, or use %s", path+datesSuffix)
	}
	return decode.FieldError("at", "a list or range of dates is required; for one date, use %s", path)
}
