package files

import (
	"maps"
	"testing"
	"testing/synctest"
	"time"

	"github.com/kamaitachi/kamaitachi/ingest/dataset"
)

func TestSlowPipeLearnsSpellingsFromValidRows(t *testing.T) {
	const header = "subject,report_date,a,n\nW,2024,1,\n"
	for name, c := range map[string]struct {
		warning string
		parts   []string
	}{
		"flags":          {"", []string{header, "X,2024,: c,\n", "Y,2024,45 bp,\n"}},
		"M beside MM":    {"", []string{header, "X,2024,3MM,\n", "Y,2024,5M,\n"}},
		"ignored column": {"", []string{header, "X,2024,1,\"2,55\"\n", "Y,2024,1.234,\n"}},
		"late flags":     {"line 3", []string{header + "X,2024,45 bp,\n", "Z,2024,5 bp,\nV,never,1,\nZ,2024,7,\n", "Y,2024,: c,\n"}},
		"late column":    {"line 3", []string{header, "X,2024,1.234,\n", "Y,2024,1,\"2,55\"\n"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				rejected := map[bool]int{}
				read := func(live bool) *pipedImport {
					p := importPipe(t.Context(), t, map[string]string{"ignore": "n"}, func(o *pipeOptions) {
						o.source.Live, o.OnReject = live, func(*dataset.RowError) { rejected[live]++ }
					})
					p.send(t, time.Second, c.parts...)
					return p
				}
				slow, whole := read(true), read(false)
				slow.expectWarning(t, c.warning)
				if !maps.Equal(slow.cells, whole.cells) || rejected[true] != rejected[false] {
					t.Errorf("stored %v, want %v; rejected %v", slow.cells, whole.cells, rejected)
				}
			})
		})
	}
}

func TestMappedJSONMayHaveAByteOrderMarkWithOrWithoutAPipe(t *testing.T) {
	for _, live := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			p := importPipe(t.Context(), t, tickWords, func(o *pipeOptions) { o.source.Live = live })
			p.send(t, time.Second, "\ufeff"+tick("X", "2024", `"a":1`))
			if p.cells["X.a"] != "1" {
				t.Errorf("live %t: stored %v", live, p.cells)
			}
		})
	}
}
