package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"

	"github.com/kamaitachi/kamaitachi/ingest/check"
)

func TestFindingsArePrintedInBatches(t *testing.T) {
	for _, format := range []string{"table", "json", formatCSV, formatNDJSON, formatArrow, formatParquet} {
		for _, n := range []int{0, findingBatch, findingBatch + 1} {
			var out bytes.Buffer
			p := &findingPrinter{w: &out, format: format}
			for range n {
				if err := p.add(&check.Finding{Subject: "s:1", Name: "=1+1\x1b[2J"}); err != nil || len(p.batch) >= findingBatch {
					t.Fatalf("%s: %d findings held, %v", format, len(p.batch), err)
				}
			}
			err := p.finish()
			text := out.String()
			ok := strings.Count(text, "s:1") == n
			switch format {
			case "table":
				ok = ok && !strings.Contains(text, "\x1b")
			case "json":
				ok = ok && json.Valid(out.Bytes())
			case formatCSV:
				ok = ok && strings.Count(text, "subject,") == 1 && strings.Count(text, "'=1+1") == n
			case formatParquet:
				ok = strings.HasSuffix(text, "PAR1")
			}
			if err != nil || !ok {
				t.Errorf("%d findings as %s: %v, %.300q", n, format, err, text)
			}
		}
	}
}
