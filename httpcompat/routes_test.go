package httpcompat

import (
	"slices"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

func TestEveryQueryHasARoute(t *testing.T) {
	for op := range protocol.MaxOp + 1 {
		if op.Operation().Kind == protocol.KindQuery && !slices.ContainsFunc(routes, func(r route) bool { return r.op == op }) {
			t.Errorf("%s is a query without a route", op)
		}
	}
	for _, r := range routes {
		// The body of a search may stand for several queries, so it has an endpoint of its own.
		inBody := r.op.Operation().Kind == protocol.KindQuery && r.method == "POST" && r.op != protocol.OpSearch
		if inBody != (r.query != nil) {
			t.Errorf("%s: its body is a query: %t, it has the field query: %t", r.path, inBody, !inBody)
		}
	}
}

func TestRoutesOfOneOperationHaveOneGroup(t *testing.T) {
	groups := map[string]group{}
	for _, r := range routes {
		if g, seen := groups[r.operation]; seen && g != r.group {
			t.Errorf("%s shares the breaker of %s, but not its group", r.path, r.operation)
		}
		groups[r.operation] = r.group
	}
}

func TestPathsOfV1NameTheirReplacement(t *testing.T) {
	o := quiet()
	o.Prefix = "/data"
	_, url := start(t, newModelBackend().load(t), o)
	for _, c := range []struct{ method, path, want string }{
		{"POST", "/api/v1/screen", "use /api/v2/screen instead"},
		{"GET", "/api/v1/watch?saved=a", "use /api/v2/watch instead"},
		{"GET", "/api/v1/export/", "use /api/v2/export instead"},
		{"POST", "/data/api/v1/imports/undo", "use /api/v2/imports/undo instead"},
		{"GET", "/api/v1/nothing", "/api/v2/openapi.json lists the available paths"},
	} {
		send(t, c.method, url+c.path, "").want(t, 404, `{"status_code":404,`, c.want)
	}
	send(t, "POST", url+pathRecent, goodBodies["recent"]).want(t, 200, `{"status_code":0,`)
}
