package archtest

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheBoundaryOfShardedReads(t *testing.T) {
	const exchange = `import "` + Module + `/server/engine/internal/exchange"`
	for _, test := range []struct {
		file, code string
		crosses    bool
	}{
		{"internal/screen/notices.go", exchange, true},
		{"internal/screen/notices.go", "func f(p Plan) {}", true},
		{"internal/screen/plan.go", "func (s *Session) total() {}", true},
		{"internal/screen/plan.go", exchange + "\nfunc (p Plan) f() {}", false},
		{"formulas.go", "type scratch struct{ j *job }", true},
		{"scatter_query.go", "func f(j *job) {}", false},
	} {
		faults, _ := check(t, map[string]string{"server/engine/" + test.file: "package screen\n" + test.code + "\n"})
		if strings.Contains(fmt.Sprint(faults), "crosses the boundary") != test.crosses {
			t.Errorf("%s in %s: %q", test.code, test.file, faults)
		}
	}
}
