package httpcompat

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// TestOpenAPIOperations compares the routes, the queries of bodies and
// docs/legacy/http-compatibility.md with the table of operations.
func TestOpenAPIOperations(t *testing.T) {
	page, err := os.ReadFile("../docs/legacy/http-compatibility.md")
	if err != nil {
		t.Fatal(err)
	}
	for op := range protocol.MaxOp + 1 {
		o := op.Operation()
		for _, endpoint := range o.HTTP {
			method, path, _ := strings.Cut(endpoint, " ")
			at := slices.IndexFunc(routes, func(r route) bool { return r.op == op && r.method == method && r.path == path })
			if at < 0 {
				t.Errorf("%s: nothing is served at %s", op, endpoint)
				continue
			}
			if asked := o.Kind == protocol.KindQuery && method == "POST"; asked != (routes[at].query != nil) {
				t.Errorf("%s: a body asks it: %t, queryendpoints.go has it: %t", op, asked, !asked)
			}
			if fixed, _, _ := strings.Cut(path, "{"); !strings.Contains(string(page), fixed) {
				t.Errorf("%s: docs/legacy/http-compatibility.md has no example of %s", op, endpoint)
			}
		}
		if o.Kind == protocol.KindQuery && len(o.HTTP) == 0 {
			t.Errorf("%s is a query without a JSON endpoint", op)
		}
	}
}
