package httpcompat

import (
	"bytes"
	"fmt"
	"sort"
	"strings"

	"github.com/kamaitachi/kamaitachi/internal/cluster/breaker"
	"github.com/kamaitachi/kamaitachi/internal/telemetry/metric"
)

// v1Prefix begins the paths of the API that /api/v2 has replaced. One of legacyRoutes has it too.
const v1Prefix = "/api/v1/"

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
	if bytes.HasPrefix(path, []byte("/kamaitachi/")) || bytes.HasPrefix(path, []byte(v1Prefix)) {
		return dataA
	}
	if bytes.HasPrefix(path, []byte(v2Prefix)) {
		return dataV2
	}
	return dataB
}

// notFound returns the message for a path that has no site.
func (sm *siteMap) notFound(path []byte) string {
	if name, isV1 := bytes.CutPrefix(bytes.TrimPrefix(path, sm.prefix), []byte(v1Prefix)); isV1 {
		if s, parameter := sm.find(append([]byte(v2Prefix), name...)); s != nil {
			return fmt.Sprintf("path %.200q not found; use %s%.200s instead", path, s.path, parameter)
		}
	}
	description := "/openapi.json"
	if bytes.HasPrefix(bytes.TrimPrefix(path, sm.prefix), []byte("/api/")) {
		description = v2Prefix + "openapi.json"
	}
	return fmt.Sprintf("path %.200q not found; %s lists the available paths", path, description)
}
