package importer_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/importer"
)

// Rows are examined in groups within batches, and only by the dry run if that keeps them.
func TestFindingsDoNotDependOnBatches(t *testing.T) {
	var text strings.Builder
	text.WriteString("subject,report_date,declare_date,report_type,a,b\n")
	for i := range 70 {
		fmt.Fprintf(&text, "%d,2022,2023-02-01,x,1,2\n", i)
	}
	text.WriteString("1,2022,2023-02-01,x,1,2\n2,2022,2023-02-01,x,1,3\n3,2022,2023-03-01,x,1,\n")
	for _, rows := range []int{1, 33, 71, 1_000} {
		for _, kept := range []bool{false, true} {
			m := newModelSink(t)
			load := m.load
			if kept {
				load = m.loadChecked
			}
			s, err := load(t, text.String(), importer.Options{BatchRows: rows})
			if err != nil || s.Repeated != 1 || s.Superseded != 1 || !strings.HasPrefix(s.FirstSuperseded, "line 73: 2,") ||
				!strings.HasPrefix(s.Hiding, "3,") {
				t.Errorf("batches of %d, kept %v: %+v, %v", rows, kept, s, err)
			}
		}
	}
}
