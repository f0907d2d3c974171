package httpcompat

import (
	"bytes"
	"sort"
	"strings"

	"github.com/kamaitachi/kamaitachi/httpcompat/internal/decode"
	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
	"github.com/kamaitachi/kamaitachi/protocol"
)

// route is one row of the table of what is served.
type route struct {
	// op is the operation of the endpoint; the table of operations has its method and path. 0 =
	// none: the endpoint is about the process, and the route has them.
	op         protocol.Op
	operation  string // its name in metrics and logs
	group      group
	envelope   envelope
	handle     endpointFunc
	endUsers   endpointFunc // replaces handle for end users; nil = they are denied
	method     string
	path       string         // at its end /{subject} stands for the key of a subject, slashes included
	query      *queryEndpoint // what its body asks; an event loop may answer it. nil = another endpoint
	roles      protocol.Role  // one of them is needed where op is 0; 0 = everybody may ask
	probe      bool           // load balancers ask it under any name of a host
	download   bool           // the response is a table as a stream, never JSON
	mode       decode.Mode
	parameters []string // see queryParameters
}

// routes has all endpoints: those of queryEndpoints, and these. HEAD is GET without the body.
var routes = withPaths([]route{
	{op: protocol.OpPut, operation: "save", group: groupRows, envelope: dataB, handle: serveSave},
	{op: protocol.OpGet, operation: "get", group: groupRows, envelope: dataB, handle: serveGet},
	{op: protocol.OpDelete, operation: "delete", group: groupRows, envelope: dataB, handle: serveDelete},

	{op: protocol.OpTables, operation: "tables", group: groupDefault, envelope: dataA, handle: serveTables},
	{op: protocol.OpSubjects, operation: "subjects", group: groupQuery, envelope: dataA, handle: serveSubjects},
	{op: protocol.OpValues, operation: "values", group: groupQuery, envelope: dataA, handle: serveValues},
	{op: protocol.OpPutTables, operation: "put_tables", group: groupDefault, envelope: dataA, handle: servePutTables},
	{op: protocol.OpScreen, operation: "screen", group: groupQuery, envelope: screenA, handle: serveScreen},
	{op: protocol.OpExplain, operation: "explain", group: groupQuery, envelope: screenA, handle: serveExplain},
	{op: protocol.OpGroups, operation: "groups", group: groupQuery, envelope: screenA, handle: serveGroups},
	{op: protocol.OpReturns, operation: "backtest", group: groupQuery, envelope: screenA, handle: serveBacktest},
	{op: protocol.OpWatch, operation: "watch", group: groupQuery, envelope: dataA, handle: serveWatch},
	{op: protocol.OpPutSubjects, operation: "put_subjects", group: groupDefault, envelope: dataA,
		handle: servePutSubjects},

	{op: protocol.OpRename, operation: "rename", group: groupDefault, envelope: dataA, handle: serveRename},
	{op: protocol.OpImports, operation: "imports", group: groupDefault, envelope: dataA, handle: serveImports},
	{op: protocol.OpFeeds, operation: "feeds", group: groupDefault, envelope: dataA, handle: serveFeeds},
	{op: protocol.OpRemove, operation: "remove", group: groupDefault, envelope: dataA, handle: serveRemove},
	{op: protocol.OpRemove, operation: "undo_import", group: groupDefault, envelope: dataA, handle: serveUndoImport},

	{operation: "export", group: groupQuery, envelope: dataA, handle: serveExport, method: "GET", path: exportPath,
		roles: protocol.RoleRead, download: true},
	{operation: "sample", group: groupDefault, envelope: dataA, handle: serveSample, method: "POST", path: "/api/v1/sample",
		roles: protocol.RoleAdmin},
	{operation: "whoami", group: groupDefault, envelope: dataA, handle: serveWhoami, method: "GET", path: "/api/v1/whoami",
		roles: protocol.AllRoles},

	{operation: "health", group: groupDefault, envelope: bare, handle: serveHealth, method: "GET", path: "/health"},
	{operation: "livez", group: unlimited, envelope: bare, handle: serveLivez, method: "GET", path: "/livez", probe: true},
	{operation: "readyz", group: unlimited, envelope: bare, handle: serveReadyz, method: "GET", path: "/readyz", probe: true},
	{op: protocol.OpStats, operation: "stats", group: groupDefault, envelope: bare, handle: serveStats},
	{op: protocol.OpStats, operation: "data_stats", group: groupDefault, envelope: dataA, handle: serveDataStats},
	{op: protocol.OpStats, operation: "cluster", group: groupDefault, envelope: dataA, handle: serveCluster},
	{op: protocol.OpRequests, operation: "requests", group: groupDefault, envelope: dataA, handle: serveRequests},
	{op: protocol.OpResetCounters, operation: "cache_reset", group: groupDefault, envelope: statusA,
		handle: serveResetCache},
	{operation: "breakers", group: groupDefault, envelope: bare, handle: serveBreakers, method: "GET",
		path: "/metrics/circuit_breaker", roles: protocol.RoleMonitor},
	{operation: "breakers_monitor", group: groupDefault, envelope: dataB, handle: serveBreakers, method: "GET",
		path: "/monitor/circuitbreaker", roles: protocol.RoleMonitor},
	{operation: "monitor_status", group: groupDefault, envelope: dataB, handle: serveMonitorStatus, method: "GET",
		path: "/monitor/status", roles: protocol.RoleMonitor},
	{operation: "metrics", group: unlimited, envelope: bare, handle: serveMetrics, method: "GET", path: "/metrics",
		roles: protocol.RoleMonitor},
	{operation: "openapi", group: groupDefault, envelope: bare, handle: serveOpenAPI, method: "GET", path: "/openapi.json",
		roles: protocol.AllRoles},
})

// withPaths adds the endpoints of queries, and methods and paths from the table of operations. The
// endpoints of an operation are in the order of that table.
func withPaths(routes []route) []route {
	for i := range queryEndpoints {
		q := &queryEndpoints[i]
		routes = append(routes, route{op: q.op, operation: q.name, group: q.group, envelope: q.envelope,
			handle: serveQuery, query: q})
	}
	served := map[protocol.Op]int{}
	for i := range routes {
		r := &routes[i]
		if r.parameters = queryParameters[r.operation]; r.op == 0 {
			continue
		}
		o := r.op.Operation()
		r.method, r.path, _ = strings.Cut(o.HTTP[served[r.op]], " ")
		r.mode.Legacy = strings.HasPrefix(r.path, "/kamaitachi/") || strings.HasPrefix(r.path, "/data/v1/")
		served[r.op]++
	}
	return routes
}

const subjectParameter, nameParameter = "{subject}", "{name}"

// endpoint is a route with its limiter, breaker and timings.
type endpoint struct {
	*route
	limiter *limiter
	breaker *breaker.Breaker // nil = none
	timings *metric.Timings
	kind    byte // a unique number
	long    usualSize
}

// site has the endpoints of one path, by method.
type site struct {
	path      string // of a route with a parameter: the part before it
	endpoints []*endpoint
	allow     string // the methods, as the header Allow lists them
}

// by returns the endpoint of a method, or nil.
func (s *site) by(method []byte) *endpoint {
	if string(method) == "HEAD" {
		method = []byte("GET")
	}
	for _, e := range s.endpoints {
		if e.method == string(method) {
			return e
		}
	}
	return nil
}

// siteMap finds the site of a path.
type siteMap struct {
	fixed  map[string]*site
	open   []*site // sites whose path ends with a parameter
	prefix []byte
}

func newSiteMap(endpoints []*endpoint, prefix string) *siteMap {
	m := &siteMap{fixed: map[string]*site{}, prefix: []byte(prefix)}
	for _, e := range endpoints {
		path, _, parameter := strings.Cut(e.path, "{")
		s := m.fixed[path]
		if s == nil {
			s = &site{path: path}
			m.fixed[path] = s
		}
		s.endpoints = append(s.endpoints, e)
		s.allow = allowed(s.endpoints)
		if parameter {
			delete(m.fixed, path)
			m.open = append(m.open, s)
		}
	}
	return m
}

// allowed lists the methods of endpoints.
func allowed(endpoints []*endpoint) string {
	var methods []string
	for _, e := range endpoints {
		methods = append(methods, e.method)
		if e.method == "GET" {
			methods = append(methods, "HEAD")
		}
	}
	sort.Strings(methods)
	return strings.Join(methods, ", ")
}

// find returns the site of the path of a request, and the value of its parameter. It ignores one
// slash at the end.
func (sm *siteMap) find(path []byte) (s *site, parameter []byte) {
	if n := len(path); n > 1 && path[n-1] == '/' {
		path = path[:n-1]
	}
	if s, parameter = sm.exact(path); s == nil && len(sm.prefix) > 0 && bytes.HasPrefix(path, sm.prefix) {
		return sm.exact(path[len(sm.prefix):])
	}
	return s, parameter
}

func (sm *siteMap) exact(path []byte) (s *site, parameter []byte) {
	if s := sm.fixed[string(path)]; s != nil {
		return s, nil
	}
	for _, s := range sm.open {
		if len(path) > len(s.path) && string(path[:len(s.path)]) == s.path {
			return s, path[len(s.path):]
		}
	}
	return nil, nil
}

// envelopeOf returns the envelope of any path, by its beginning.
func (sm *siteMap) envelopeOf(path []byte) envelope {
	if s, _ := sm.find(path); s != nil {
		return s.endpoints[0].envelope
	}
	path = bytes.TrimPrefix(path, sm.prefix)
	if bytes.HasPrefix(path, []byte("/kamaitachi/")) || bytes.HasPrefix(path, []byte("/api/v1/")) {
		return dataA
	}
	if bytes.HasPrefix(path, []byte(v2Prefix)) {
		return dataV2
	}
	return dataB
}
