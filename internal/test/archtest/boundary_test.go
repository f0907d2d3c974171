package archtest

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheBoundaryOfShardedReads(t *testing.T) {
	const exchange = `import "` + Module + `/server/engine/internal/exchange"`
	const scatter = `import "` + Module + `/server/engine/internal/scatter"`
	for _, test := range []struct {
		file, code string
		crosses    bool
	}{
		{"internal/screen/notices.go", exchange, true},
		{"internal/screen/notices.go", "func f(p Plan) {}", true},
		{"internal/screen/plan.go", "func (s *Session) total() {}", true},
		{"internal/screen/plan.go", exchange + "\nfunc (p Plan) f() {}", false},
		{"formulas.go", scatter, true},
		{"formulas.go", "type scratch struct{ q *splitQuery }", true},
		{"formulas.go", "func f(e *Engine) { _ = e.shards.jobs }", true},
		{"splitquery.go", scatter + "\nfunc f(q *splitQuery) {}", false},
		{"internal/scatter/job.go", exchange, false},
	} {
		faults, _ := check(t, map[string]string{"server/engine/" + test.file: "package screen\n" + test.code + "\n"})
		if strings.Contains(fmt.Sprint(faults), "crosses the boundary") != test.crosses {
			t.Errorf("%s in %s: %q", test.code, test.file, faults)
		}
	}
}
