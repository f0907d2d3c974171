package files

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestOpenPipeWarnsOfAnUnclosedQuote(t *testing.T) {
	const header, row, open = "subject,report_date,a,note\n", "X,2024,1,\n", "Y,2024,2,\"one\n"
	for name, c := range map[string]struct {
		pause   time.Duration
		parts   []string
		warning string
	}{
		"rows follow":     {600 * time.Millisecond, []string{header + row, open, row}, "line 3 "},
		"steady rows":     {10 * time.Millisecond, append([]string{header + row + open}, slices.Repeat([]string{row}, 300)...), "line 3 "},
		"first row":       {time.Second, []string{header + open, row, row}, "line 2 "},
		"only row":        {time.Minute, []string{header + open}, "line 2 "},
		"last row":        {time.Minute, []string{header + row, open}, "line 3 "},
		"whole cell":      {time.Minute, []string{header + row, open + row + "\"\n", row}, ""},
		"slow cell":       {3 * time.Second, []string{header + row, open, "two, three\n", "four\"\n", row, row}, ""},
		"slow first cell": {3 * time.Second, []string{header + open, "two\n", "three\"\n", row, row}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p := importPipe(t.Context(), t, map[string]string{"ignore": "note"})
				p.send(t, c.pause, c.parts...)
				p.expectWarning(t, c.warning)
			})
		})
	}
}
