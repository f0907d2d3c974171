package httpcompat

import (
	"slices"
	"strings"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/httpcompat/internal/render"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// route is one row of the table of what is served.
type route struct {
	method string
	path   string // A final /{subject} or /{name} stands for the rest of the path, slashes included.
	// operation is the name in metrics and logs. Routes with the same name share their circuit
	// breaker and their timings.
	operation string
	// op gives the roles that a user needs. If it is 0, the user needs one of roles, and without
	// those the route is public.
	op    protocol.Op
	roles protocol.Role

	group      group
	envelope   envelope
	mode       decode.Mode
	parameters []string // These query parameters are known. protocol.TagPrefix stands for all tags.
	handle     endpointFunc
	endUsers   endpointFunc // It replaces handle for end users, who are denied if it is nil.
	// query is set if the body is a protocol.Query, which an event loop may serve and a gateway
	// forwards. It renders the result.
	query    resultRenderer
	passes   bool // A gateway passes the body to a node, which runs the endpoint (passedscreens.go).
	probe    bool // Load balancers request it under any name of the host.
	download bool // The response is a table as a stream, never JSON.
}

const (
	v2Prefix     = "/api/v2/"
	historyRoute = "/api/v2/history"
	// datesSuffix ends the path of a screen or of groups at many dates, whose response has another
	// type.
	datesSuffix = "/dates"

	subjectParameter, nameParameter = "{subject}", "{name}"
)

// routes has everything that is served. HEAD is GET without the body.
var routes = slices.Concat(apiRoutes, legacyRoutes, processRoutes)

// The rules for the bodies of /api/v2. Only screens have notices by default, because the notices of
// a ranking cost several times the ranking itself.
var (
	apiMode     = decode.Mode{V2: true}
	screenMode  = decode.Mode{V2: true, Notices: true}
	rankingMode = decode.Mode{V2: true, Paged: true}
)

// apiRoutes are the HTTP API (docs/reference/http-api.md), which openapi-v2.json describes.
var apiRoutes = []route{
	{method: "POST", path: "/api/v2/screen", operation: "screen", op: protocol.OpScreen,
		group: groupQuery, envelope: fieldsV2, mode: screenMode, handle: serveScreen, endUsers: serveEndUserScreen, passes: true},
	{method: "POST", path: "/api/v2/screen/dates", operation: "screen", op: protocol.OpScreen,
		group: groupQuery, envelope: fieldsV2, mode: screenMode, handle: serveScreen},
	{method: "GET", path: "/api/v2/screens/{name}", operation: "screen", op: protocol.OpScreen,
		group: groupQuery, envelope: fieldsV2, mode: screenMode, handle: serveSavedScreen, endUsers: serveEndUserSavedScreen},
	{method: "POST", path: historyRoute, operation: "screen", op: protocol.OpScreen,
		group: groupQuery, envelope: fieldsV2, mode: screenMode, handle: serveHistory, endUsers: serveEndUserHistory, passes: true},
	{method: "POST", path: "/api/v2/explain", operation: "explain", op: protocol.OpExplain,
		group: groupQuery, envelope: fieldsV2, mode: screenMode, handle: serveExplain},
	{method: "POST", path: "/api/v2/groups", operation: "groups", op: protocol.OpGroups,
		group: groupQuery, envelope: fieldsV2, mode: screenMode, handle: serveGroups},
	{method: "POST", path: "/api/v2/groups/dates", operation: "groups", op: protocol.OpGroups,
		group: groupQuery, envelope: fieldsV2, mode: screenMode, handle: serveGroups},
	{method: "POST", path: "/api/v2/backtest", operation: "backtest", op: protocol.OpReturns,
		group: groupQuery, envelope: fieldsV2, mode: screenMode, handle: serveBacktest},
	{method: "POST", path: "/api/v2/watch", operation: "watch", op: protocol.OpWatch,
		group: groupQuery, envelope: dataV2, mode: apiMode, handle: serveWatches, endUsers: serveWatches},

	{method: "POST", path: "/api/v2/snapshot", operation: "snapshot", op: protocol.OpSnapshot,
		group: groupSnapshot, envelope: dataV2, mode: rankingMode, handle: serveQuery, query: render.AppendSnapshot},
	{method: "POST", path: "/api/v2/period", operation: "period", op: protocol.OpPeriod,
		group: groupPeriod, envelope: dataV2, mode: apiMode, handle: serveQuery, query: appendPeriod},
	{method: "POST", path: "/api/v2/recent", operation: "recent", op: protocol.OpRecent,
		group: groupRecent, envelope: dataV2, mode: apiMode, handle: serveQuery, query: appendRecent},
	{method: "POST", path: "/api/v2/selection/snapshot", operation: "select_snapshot", op: protocol.OpSelectSnapshot,
		group: groupSelection, envelope: dataV2, mode: rankingMode, handle: serveQuery, query: render.AppendSnapshot},
	{method: "POST", path: "/api/v2/selection/period", operation: "select_period", op: protocol.OpSelectPeriod,
		group: groupSelection, envelope: dataV2, mode: rankingMode, handle: serveQuery, query: render.AppendDayList},

	{method: "GET", path: "/api/v2/export", operation: "export", roles: protocol.RoleRead,
		group: groupQuery, envelope: dataV2, mode: apiMode, handle: serveExport, download: true,
		parameters: []string{"table", "ids", "subjects", "topic", "from", "to", "known_at", "report_type", "superseded", "format"}},
	{method: "POST", path: "/api/v2/panel", operation: "export", roles: protocol.RoleRead,
		group: groupQuery, envelope: dataV2, mode: apiMode, handle: servePanel, download: true,
		parameters: []string{"format"}},

	{method: "GET", path: "/api/v2/tables", operation: "tables", op: protocol.OpTables,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveTables},
	{method: "GET", path: "/api/v2/subjects", operation: "subjects", op: protocol.OpSubjects,
		group: groupQuery, envelope: dataV2, mode: apiMode, handle: serveSubjects, endUsers: serveEndUserSearch,
		parameters: []string{"q", "topic", "after", "limit", "at", "history", protocol.TagPrefix}},
	{method: "GET", path: "/api/v2/values", operation: "values", op: protocol.OpValues,
		group: groupQuery, envelope: dataV2, mode: apiMode, handle: serveValues,
		parameters: []string{"of", "topic", "after", "limit", "at"}},
	{method: "GET", path: "/api/v2/imports", operation: "imports", op: protocol.OpImports,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveImports},

	{method: "POST", path: "/api/v2/rows", operation: "save", op: protocol.OpPut,
		group: groupRows, envelope: dataV2, mode: apiMode, handle: servePutRows},
	{method: "POST", path: "/api/v2/tables", operation: "put_tables", op: protocol.OpPutTables,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: servePutTables},
	{method: "POST", path: "/api/v2/subjects", operation: "put_subjects", op: protocol.OpPutSubjects,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: servePutSubjects, parameters: []string{"replace", "reuse_keys"}},
	{method: "POST", path: "/api/v2/subjects/rename", operation: "rename", op: protocol.OpRename,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveRename},
	{method: "POST", path: "/api/v2/delete", operation: "remove", op: protocol.OpRemove,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveRemove},
	{method: "POST", path: "/api/v2/imports/undo", operation: "undo_import", op: protocol.OpRemove,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveUndoImport},
	{method: "POST", path: "/api/v2/sample", operation: "sample", roles: protocol.RoleAdmin,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveSample, parameters: []string{"dry_run"}},

	{method: "GET", path: "/api/v2/feeds", operation: "feeds", op: protocol.OpFeeds,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveFeeds},
	{method: "GET", path: "/api/v2/cluster", operation: "cluster", op: protocol.OpStats,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveCluster},
	{method: "GET", path: "/api/v2/requests", operation: "requests", op: protocol.OpRequests,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveRequests},
	{method: "GET", path: "/api/v2/whoami", operation: "whoami", roles: protocol.AllRoles,
		group: groupDefault, envelope: dataV2, mode: apiMode, handle: serveWhoami},
	{method: "GET", path: "/api/v2/openapi.json", operation: "openapi", roles: protocol.AllRoles,
		group: groupDefault, envelope: fieldsV2, mode: apiMode, handle: serveOpenAPIV2},
}

var legacyMode = decode.Mode{Legacy: true}

// legacyRoutes serve the clients of the legacy server (docs/legacy/http-compatibility.md).
// openapi.json describes them, together with processRoutes.
var legacyRoutes = []route{
	{method: "POST", path: "/kamaitachi/api/data/v1/snapshot", operation: "snapshot", op: protocol.OpSnapshot,
		group: groupSnapshot, envelope: dataA, mode: legacyMode, handle: serveQuery, query: render.AppendSnapshot},
	{method: "POST", path: "/kamaitachi/api/data/v1/period", operation: "period", op: protocol.OpPeriod,
		group: groupPeriod, envelope: dataA, mode: legacyMode, handle: serveQuery, query: appendPeriod},
	{method: "POST", path: "/kamaitachi/api/selection/v1/snapshot", operation: "select_snapshot", op: protocol.OpSelectSnapshot,
		group: groupSelection, envelope: selectionA, mode: legacyMode, handle: serveQuery, query: render.AppendSnapshot},
	{method: "POST", path: "/kamaitachi/api/selection/v1/period", operation: "select_period", op: protocol.OpSelectPeriod,
		group: groupSelection, envelope: selectionA, mode: legacyMode, handle: serveQuery, query: render.AppendDays},
	// Only the legacy server's manual has this route, so no client relies on legacyMode here.
	{method: "POST", path: "/api/v1/snapshot/recent", operation: "recent", op: protocol.OpRecent,
		group: groupRecent, envelope: dataA, handle: serveQuery, query: appendRecent},

	{method: "POST", path: "/data/v1/save", operation: "save", op: protocol.OpPut,
		group: groupRows, envelope: dataB, mode: legacyMode, handle: serveSave, parameters: tableParameters},
	{method: "GET", path: "/data/v1/get/{subject}", operation: "get", op: protocol.OpGet,
		group: groupRows, envelope: dataB, mode: legacyMode, handle: serveGet, parameters: tableParameters},
	{method: "DELETE", path: "/data/v1/delete/{subject}", operation: "delete", op: protocol.OpDelete,
		group: groupRows, envelope: dataB, mode: legacyMode, handle: serveDelete, parameters: tableParameters},
	{method: "POST", path: "/data/v1/search", operation: "search", op: protocol.OpSearch,
		group: groupRows, envelope: dataB, mode: legacyMode, handle: serveSearch},

	{method: "GET", path: "/kamaitachi/api/data/v1/stats", operation: "data_stats", op: protocol.OpStats,
		group: groupDefault, envelope: dataA, mode: legacyMode, handle: serveDataStats},
	{method: "POST", path: "/kamaitachi/api/data/v1/cache/reset", operation: "cache_reset", op: protocol.OpResetCounters,
		group: groupDefault, envelope: statusA, mode: legacyMode, handle: serveResetCache},
}

// processRoutes report on the process (docs/reference/http-monitoring.md).
var processRoutes = []route{
	{method: "GET", path: "/health", operation: "health", group: groupDefault, envelope: bare, handle: serveHealth},
	{method: "GET", path: "/livez", operation: "livez", group: unlimited, envelope: bare, handle: serveLivez, probe: true},
	{method: "GET", path: "/readyz", operation: "readyz", group: unlimited, envelope: bare, handle: serveReadyz, probe: true},
	{method: "GET", path: "/stats", operation: "stats", op: protocol.OpStats,
		group: groupDefault, envelope: bare, handle: serveStats},
	{method: "GET", path: "/metrics", operation: "metrics", roles: protocol.RoleMonitor,
		group: unlimited, envelope: bare, handle: serveMetrics},
	{method: "GET", path: "/metrics/circuit_breaker", operation: "breakers", roles: protocol.RoleMonitor,
		group: groupDefault, envelope: bare, handle: serveBreakers},
	{method: "GET", path: "/monitor/circuitbreaker", operation: "breakers_monitor", roles: protocol.RoleMonitor,
		group: groupDefault, envelope: dataB, handle: serveBreakers},
	{method: "GET", path: "/monitor/status", operation: "monitor_status", roles: protocol.RoleMonitor,
		group: groupDefault, envelope: dataB, handle: serveMonitorStatus},
	{method: "GET", path: "/openapi.json", operation: "openapi", roles: protocol.AllRoles,
		group: groupDefault, envelope: bare, handle: serveOpenAPI},
}

// checkDates rejects a request whose number of dates does not suit its route or its cursor.
func (r *route) checkDates(many, cursor bool) error {
	path, takesMany := strings.CutSuffix(r.path, datesSuffix)
	switch {
	case many && cursor:
		return decode.FieldError("cursor", "not allowed with a list or range of dates")
	case many == takesMany:
		return nil
	case many:
		return decode.FieldError("at", "found a list or range of dates; give one date, or use %s", path+datesSuffix)
	}
	return decode.FieldError("at", "a list or range of dates is required; for one date, use %s", path)
}
