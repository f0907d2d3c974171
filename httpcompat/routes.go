package httpcompat

import (
	"bytes"
	"sort"
	"strings"
	"sync/atomic"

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
	handle     func(*exchange) error // appends the value of "data", or all of a bare answer
	method     string
	path       string         // at its end /{subject} stands for the key of a subject, slashes included
	query      *queryEndpoint // what its body asks; an event loop may answer it. nil = another endpoint
	roles      protocol.Role  // one of them is needed where op is 0; 0 = everybody may ask
	probe      bool           // load balancers ask it under any name of a host
	mode       decode.Mode
	parameters []string // see queryParameters
}

// routes has all endpoints: those of queryEndpoints, and these. HEAD is GET without the body.
var routes = withPaths([]route{
	{op: protocol.OpPut, operation: "save", group: groupRows, envelope: dataB, handle: (*exchange).saveRows},
	{op: protocol.OpGet, operation: "get", group: groupRows, envelope: dataB, handle: (*exchange).get},
	{op: protocol.OpDelete, operation: "delete", group: groupRows, envelope: dataB, handle: (*exchange).delete},

	{op: protocol.OpTables, operation: "tables", group: groupDefault, envelope: dataA, handle: (*exchange).tables},
	{op: protocol.OpSubjects, operation: "subjects", group: groupQuery, envelope: dataA, handle: (*exchange).subjects},
	{op: protocol.OpValues, operation: "values", group: groupQuery, envelope: dataA, handle: (*exchange).values},
	{op: protocol.OpPutTables, operation: "put_tables", group: groupDefault, envelope: dataA, handle: (*exchange).putTables},
	{op: protocol.OpScreen, operation: "screen", group: groupQuery, envelope: screenA, handle: (*exchange).screen},
	{op: protocol.OpExplain, operation: "explain", group: groupQuery, envelope: screenA, handle: (*exchange).explain},
	{op: protocol.OpGroups, operation: "groups", group: groupQuery, envelope: screenA, handle: (*exchange).groups},
	{op: protocol.OpReturns, operation: "backtest", group: groupQuery, envelope: screenA, handle: (*exchange).returns},
	{op: protocol.OpWatch, operation: "watch", group: groupQuery, envelope: dataA, handle: (*exchange).watch},
	{op: protocol.OpPutSubjects, operation: "put_subjects", group: groupDefault, envelope: dataA,
		handle: (*exchange).putSubjects},

	{op: protocol.OpRename, operation: "rename", group: groupDefault, envelope: dataA, handle: (*exchange).rename},
	{op: protocol.OpImports, operation: "imports", group: groupDefault, envelope: dataA, handle: (*exchange).imports},
	{op: protocol.OpFeeds, operation: "feeds", group: groupDefault, envelope: dataA, handle: (*exchange).feeds},
	{op: protocol.OpRemove, operation: "remove", group: groupDefault, envelope: dataA, handle: (*exchange).remove},
	{op: protocol.OpRemove, operation: "undo_import", group: groupDefault, envelope: dataA, handle: (*exchange).undoImport},

	{operation: "export", group: groupQuery, envelope: dataA, handle: (*exchange).export, method: "GET", path: exportPath,
		roles: protocol.RoleRead},
	{operation: "sample", group: groupDefault, envelope: dataA, handle: (*exchange).loadSample, method: "POST", path: "/api/v1/sample",
		roles: protocol.RoleAdmin},
	{operation: "whoami", group: groupDefault, envelope: dataA, handle: (*exchange).whoami, method: "GET", path: "/api/v1/whoami",
		roles: protocol.AllRoles},

	{operation: "health", group: groupDefault, envelope: bare, handle: (*exchange).health, method: "GET", path: "/health"},
	{operation: "livez", group: unlimited, envelope: bare, handle: (*exchange).livez, method: "GET", path: "/livez", probe: true},
	{operation: "readyz", group: unlimited, envelope: bare, handle: (*exchange).readyz, method: "GET", path: "/readyz", probe: true},
	{op: protocol.OpStats, operation: "stats", group: groupDefault, envelope: bare, handle: (*exchange).stats},
	{op: protocol.OpStats, operation: "data_stats", group: groupDefault, envelope: dataA, handle: (*exchange).dataStats},
	{op: protocol.OpStats, operation: "cluster", group: groupDefault, envelope: dataA, handle: (*exchange).cluster},
	{op: protocol.OpRequests, operation: "requests", group: groupDefault, envelope: dataA, handle: (*exchange).requests},
	{op: protocol.OpResetCounters, operation: "cache_reset", group: groupDefault, envelope: statusA,
		handle: (*exchange).resetCache},
	{operation: "breakers", group: groupDefault, envelope: bare, handle: (*exchange).breakers, method: "GET",
		path: "/metrics/circuit_breaker", roles: protocol.RoleMonitor},
	{operation: "breakers_monitor", group: groupDefault, envelope: dataB, handle: (*exchange).breakers, method: "GET",
		path: "/monitor/circuitbreaker", roles: protocol.RoleMonitor},
	{operation: "monitor_status", group: groupDefault, envelope: dataB, handle: (*exchange).monitorStatus, method: "GET",
		path: "/monitor/status", roles: protocol.RoleMonitor},
	{operation: "metrics", group: unlimited, envelope: bare, handle: (*exchange).metrics, method: "GET", path: "/metrics",
		roles: protocol.RoleMonitor},
	{operation: "openapi", group: groupDefault, envelope: bare, handle: (*exchange).openapi, method: "GET", path: "/openapi.json",
		roles: protocol.AllRoles},
})

// withPaths adds the endpoints of queries, and methods and paths from the table of operations. The
// endpoints of an operation are in the order of that table.
func withPaths(routes []route) []route {
	for i := range queryEndpoints {
		q := &queryEndpoints[i]
		routes = append(routes, route{op: q.op, operation: q.name, group: q.group, envelope: q.envelope,
			handle: (*exchange).query, query: q})
	}
	served := map[protocol.Op]int{}
	for i := range routes {
		r := &routes[i]
		if r.parameters = queryParameters[r.operation]; r.op == 0 {
			continue
		}
		o := r.op.Operation()
		r.method, r.path, _ = strings.Cut(o.HTTP[served[r.op]], " ")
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
	paged   *endpoint    // serves the bodies that have cursorKey; nil = this one does
	kind    byte         // a unique number
	long    atomic.Int64 // room for a long answer in bytes, by the last ones; 0 = there was none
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
