package dataset

import (
	"fmt"
	"io"
	"strings"
	"testing"
	"time"

	"github.com/kamaitachi/kamaitachi/protocol"
)

// BenchmarkWideTable reads as many values from 20,000 columns that are named by dates as from 500.
// That took 40 times as long where each value looked at all columns.
func BenchmarkWideTable(b *testing.B) {
	const values = 40_000
	mapping, err := ReadMapping("", map[string]string{"columns": "dates", "indicator": "=a"})
	if err != nil {
		b.Fatal(err)
	}
	for _, columns := range []int{500, 20_000} {
		var text strings.Builder
		text.WriteString("subject")
		for day := range columns {
			text.WriteString("," + time.Unix(int64(day)*protocol.SecondsPerDay, 0).UTC().Format(time.DateOnly))
		}
		for row := range values / columns {
			fmt.Fprintf(&text, "\ns%d%s", row, strings.Repeat(",1.5", columns))
		}
		b.Run(fmt.Sprintf("%d columns", columns), func(b *testing.B) {
			for b.Loop() {
				if read := countRecords(b, text.String(), mapping); read != values {
					b.Fatalf("%d of %d values were read", read, values)
				}
			}
		})
	}
}

// countRecords returns how many records a CSV has.
func countRecords(b *testing.B, text string, mapping *Mapping) (n int) {
	b.Helper()
	in := NewInput(strings.NewReader(text))
	src, err := NewCSV(in, SourceOptions{Table: protocol.Table{Number: 1, Name: "t", Indicators: []protocol.Indicator{{ID: "a"}}}, Mapping: mapping})
	if err != nil {
		b.Fatal(err)
	}
	next, stop := ReadAhead(src)
	defer stop()
	for ; ; n++ {
		if _, err := next(); err == io.EOF {
			return n
		} else if err != nil {
			b.Fatalf("after %d values: %v", n, err)
		}
	}
}
